#!/usr/bin/env bash
# With the server collector, the total of allocated bytes falls when the load does
#
# Seen with:  .NET 10.0.12 on Linux, on 2026-12-27
# The guess:  GC.GetTotalAllocatedBytes only grows, so the difference of two calls is what was allocated between them.
# What is so: by default the server collector gives up heaps when the load falls, and their bytes leave the total. The precise total then
#             drops. The other one stands still until the loss is made up. dotnet/runtime#131069 has the cause and a fix.
# Why it matters: ASP.NET Core uses this collector. A benchmark that goes from many callers to few reports 0 bytes per commit.
#
# Output seen:
#   the precise total has fallen: True
#   after 10 MB more, the other total has grown by 0 bytes
#
# Needs the .NET 10 SDK and two cores; takes up to three minutes. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > total.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <ServerGarbageCollection>true</ServerGarbageCollection>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
// Objects that survive make collections expensive, so the collector adds heaps.
var kept = new object[200_000];
for (var end = Environment.TickCount64 + 6_000; Environment.TickCount64 < end;) AllocateThousand(bytesEach: 100);

kept = new object[1];
var hasFallen = false;
for (var end = Environment.TickCount64 + 150_000; !hasFallen && Environment.TickCount64 < end;)
{
    _ = GC.GetTotalAllocatedBytes();
    var previous = GC.GetTotalAllocatedBytes(precise: true);
    AllocateThousand(bytesEach: 1_000);
    Thread.Sleep(20);
    hasFallen = GC.GetTotalAllocatedBytes(precise: true) < previous - 20_000_000;
}
Console.WriteLine($"the precise total has fallen: {hasFallen}");

var before = GC.GetTotalAllocatedBytes();
AllocateThousand(bytesEach: 10_000);
Console.WriteLine($"after 10 MB more, the other total has grown by {GC.GetTotalAllocatedBytes() - before} bytes");

void AllocateThousand(int bytesEach)
{
    for (var i = 0; i < 1_000; i++) kept[Random.Shared.Next(kept.Length)] = new byte[bytesEach];
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net10.0/total.dll | tee output.txt
grep -q 'has fallen: True$' output.txt && grep -q 'grown by 0 bytes$' output.txt || { echo "the behaviour has changed"; exit 1; }
