#!/usr/bin/env bash
# The first comparison of two values by LanguageExt, even of two ints, loads and inspects all types of the program
#
# Seen with:  LanguageExt.Core 4.4.9, .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  `Some(1) == Some(1)` costs nanoseconds. At most a type without a built-in comparer makes the library search for one.
# What is so: the class that names a type has a static constructor that lists all types of LanguageExt, of the program and of the
#             assemblies that these refer to. It runs before the built-in comparers are considered. `Map`, `Set`, and the generated
#             equality of a record with an `Option` or a `Seq` start it, too. An explicit type class, as in `Equals<EqInt>`, does not.
# Why it matters: a service starts later, which lengthens its restart, and keeps tens of megabytes for the rest of its life.
#
# Output seen:
#   Equals<EqInt>: 0 types scanned, 30 ms, 7 MB
#   operator ==: 3973 types scanned, 575 ms, 46 MB
#
# Needs the .NET 11 SDK and NuGet. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > scan.csproj <<'END'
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
using LanguageExt.ClassInstances;
using static LanguageExt.Prelude;

Measure("Equals<EqInt>", () => Some(1).Equals<EqInt>(Some(1)));
Measure("operator ==", () => Some(1) == Some(1));

static void Measure(string name, Func<bool> compare)
{
    var (time, memory) = (Environment.CpuUsage.TotalTime, Environment.WorkingSet);
    compare();
    Console.WriteLine($"{name}: {ClassInstancesAssembly.singleton?.Types.Count ?? 0} types scanned, "
        + $"{(Environment.CpuUsage.TotalTime - time).TotalMilliseconds:F0} ms, {(Environment.WorkingSet - memory) >> 20} MB");
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/scan.dll | tee output.txt
{ grep -q '^Equals<EqInt>: 0 types' output.txt && grep -q '^operator ==: [1-9]' output.txt; } ||
    { echo "the behaviour has changed"; exit 1; }
