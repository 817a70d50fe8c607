#!/usr/bin/env bash
# StringComparer.OrdinalIgnoreCase gives different answers with and without ICU
#
# Seen with:  .NET 11.0.0 and ICU 72.1 (Debian 12), on 2027-01-08
# The guess:  an ordinal comparison uses only tables of .NET, so one version of .NET answers the same on every machine.
# What is so: with ICU, OrdinalIgnoreCase takes the case of letters from the machine's ICU; without, from .NET's own, newer table.
#             Five pairs of letters are equal only without ICU. An ICU that knows the same version of Unicode may show none.
# Why it matters: replicas on different images can disagree about whether two keys are the same, although no culture is involved.
#             StringComparer.Ordinal has no such dependence.
#
# Output seen:
#   equal only without ICU: U+019B=U+A7DC U+0264=U+A7CB U+1C89=U+1C8A U+A7CC=U+A7CD U+A7DA=U+A7DB
#   equal only with ICU:
#
# Needs the .NET 11 SDK, and ICU 72 or another one that is older than Unicode 16. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > casing.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
// Prints each letter that the comparer takes for an earlier one.
var first = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
for (var code = 0; code < 0x20000; code++)
    if (System.Text.Rune.IsValid(code) && !first.TryAdd(char.ConvertFromUtf32(code), code))
        Console.WriteLine($"U+{first[char.ConvertFromUtf32(code)]:X4}=U+{code:X4}");
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0 dotnet bin/Release/net11.0/casing.dll | sort > icu.txt
DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 dotnet bin/Release/net11.0/casing.dll | sort > invariant.txt
echo "equal only without ICU: $(comm -13 icu.txt invariant.txt | xargs)"
echo "equal only with ICU: $(comm -23 icu.txt invariant.txt | xargs)"
! cmp -s icu.txt invariant.txt || { echo "the behaviour has changed"; exit 1; }
