#!/usr/bin/env bash
# Removing an absent key from a LanguageExt HashMap can remove another key
#
# Seen with:  LanguageExt.Core 4.4.9, .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  `Remove` of a key that the map does not contain returns an equal map.
# What is so: if two keys of the map have the same hash code as the absent one, one of them is removed. `HashSet` does the same.
# Why it matters: a replicated state loses an entry without an error. Such collisions are ordinary for ids that pack two numbers into
#             a long, whose hash code is the XOR of its halves. Call `ContainsKey` first, or use `Map`.
#
# Output seen:
#   contains the key: False
#   HashMap: 2 entries before, 1 after
#   HashSet: 2 entries before, 1 after
#
# Needs the .NET 11 SDK and NuGet. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > map.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="LanguageExt.Core" Version="[4.4.9]" />
  </ItemGroup>
</Project>
END
cat > Program.cs <<'END'
using static LanguageExt.Prelude;

var (first, second, absent) = (Id(1, 1), Id(2, 2), Id(3, 3));
var map = HashMap((first, "a"), (second, "b"));
var set = HashSet(first, second);
Console.WriteLine($"contains the key: {map.ContainsKey(absent)}");
Console.WriteLine($"HashMap: {map.Count} entries before, {map.Remove(absent).Count} after");
Console.WriteLine($"HashSet: {set.Count} entries before, {set.Remove(absent).Count} after");

static long Id(long term, long index) => term << 32 | index;
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/map.dll | tee output.txt
[ "$(grep -c '2 entries before, 1 after' output.txt)" = 2 ] || { echo "the behaviour has changed"; exit 1; }
