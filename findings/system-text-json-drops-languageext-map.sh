#!/usr/bin/env bash
# System.Text.Json writes a LanguageExt Map without its keys and values
#
# Seen with:  LanguageExt.Core 4.4.9, System.Text.Json of .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  a `Map<string, long>` is written like any dictionary, or the serializer throws because it does not support the type.
# What is so: writing succeeds, with one `{}` for each entry: the map is taken for a list of tuples, and the fields of tuples are skipped.
#             Only reading throws.
# Why it matters: the error comes when the data is already gone, for example at the first restart after a state was saved. A converter
#             that is added then cannot bring it back. Add a JsonConverter before the first write.
#
# Output seen:
#   Dictionary: {"rent":200,"food":50}
#   Map: [{},{}]
#   reading the Map: NotSupportedException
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
using System.Text.Json;
using LanguageExt;

Console.WriteLine($"Dictionary: {JsonSerializer.Serialize(new Dictionary<string, long> { ["rent"] = 200, ["food"] = 50 })}");
var json = JsonSerializer.Serialize(Prelude.Map(("rent", 200L), ("food", 50L)));
Console.WriteLine($"Map: {json}");
try
{
    Console.WriteLine($"reading the Map: {JsonSerializer.Deserialize<Map<string, long>>(json)}");
}
catch (Exception failure)
{
    Console.WriteLine($"reading the Map: {failure.GetType().Name}");
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/map.dll | tee output.txt
grep -qxF 'Map: [{},{}]' output.txt && grep -q NotSupportedException output.txt || { echo "the behaviour has changed"; exit 1; }
