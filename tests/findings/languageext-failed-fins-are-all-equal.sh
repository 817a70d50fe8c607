#!/usr/bin/env bash
# All failed Fin values of LanguageExt are equal, whatever their errors are
#
# Seen with:  LanguageExt.Core 4.4.9, .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  `Fin<T>` compares like `Either<Error, T>`, for which it is a shorthand: by its error.
# What is so: `Equals` ignores the error. So does the equality of each record that contains a `Fin`.
# Why it matters: a comparison of replicas or of a copy with its original passes although they differ, and so does a test that expects a
#             certain error. Compare the errors, or call `ToEither()` first.
#
# Output seen:
#   the errors are equal: False
#   as Either: False
#   as Fin: True
#   in a record: True
#
# Needs the .NET 11 SDK and NuGet. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > fin.csproj <<'END'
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
using LanguageExt;
using LanguageExt.Common;

var (sold, missing) = (Error.New(409, "sold"), Error.New(404, "missing"));
var (first, second) = (Fin<int>.Fail(sold), Fin<int>.Fail(missing));
Console.WriteLine($"the errors are equal: {sold == missing}");
Console.WriteLine($"as Either: {first.ToEither().Equals(second.ToEither())}");
Console.WriteLine($"as Fin: {first.Equals(second)}");
Console.WriteLine($"in a record: {new Reply(first) == new Reply(second)}");

record Reply(Fin<int> Outcome);
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/fin.dll | tee output.txt
[ "$(sed 's/.*: //' output.txt | xargs)" = "False False True True" ] || { echo "the behaviour has changed"; exit 1; }
