#!/usr/bin/env bash
# An object that owns a ConditionalWeakTable is never collected while a living key has a value that refers to that object
#
# Seen with:  .NET 11.0.0, on 2027-01-08
# The guess:  a value lives only as long as both its key and its table. So when nothing else refers to the table's owner, the owner, the
#             table and the values are one unreachable cycle, and are collected.
# What is so: the value lives as long as its key, until the table has been collected. If the value leads back to the table, that never
#             happens. Cycles through the key do no harm, and neither does this one once the key is gone.
# Why it matters: a node that caches something for each query, in a weak table so that short-lived queries cost nothing, stays in
#             memory with its log and its state if one query is a static field. A search over 600 simulated clusters had grown to 4.7 GB.
#
# Output seen:
#   static key, value without the owner: collected
#   short-lived key, value with the owner: collected
#   static key, value with the owner: kept
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > table.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
using System.Runtime.CompilerServices;

Show("static key, value without the owner", node => node.Cache.Add(Node.StaticQuery, new object()));
Show("short-lived key, value with the owner", node => node.Cache.Add(new object(), node));
Show("static key, value with the owner", node => node.Cache.Add(Node.StaticQuery, node));

static void Show(string name, Action<Node> use)
{
    var node = UseAndDrop(use);
    for (var round = 0; round < 5; round++)
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    Console.WriteLine($"{name}: {(node.IsAlive ? "kept" : "collected")}");
}

[MethodImpl(MethodImplOptions.NoInlining)]
static WeakReference UseAndDrop(Action<Node> use)
{
    var node = new Node();
    use(node);
    return new(node);
}

sealed class Node
{
    public static readonly object StaticQuery = new();

    public ConditionalWeakTable<object, object> Cache { get; } = new();
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/table.dll | tee output.txt
[ "$(awk '{ print $NF }' output.txt | xargs)" = "collected collected kept" ] || { echo "the behaviour has changed"; exit 1; }
