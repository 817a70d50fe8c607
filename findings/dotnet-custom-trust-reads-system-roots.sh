#!/usr/bin/env bash
# A chain with its own authority still reads all root certificates of the system
#
# Seen with:  .NET 11.0.0 on Debian 12, on 2027-01-08
# The guess:  with X509ChainTrustMode.CustomRootTrust, the system's roots play no part, so they are not loaded.
# What is so: the first chain of a process reads them all. It does not trust them. Only SSL_CERT_FILE and SSL_CERT_DIR avoid the work.
# Why it matters: the nodes of a cluster have a private authority. For a native node, this is a quarter of the processor time of its start.
#
# Output seen:
#   as usual: valid True, has read more than 100 kB: True
#   without roots: valid True, has read more than 100 kB: False
#
# Needs the .NET 11 SDK, Linux and its package ca-certificates. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > probe.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

var request = new CertificateRequest("CN=cluster", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA256);
var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
var chain = new X509Chain();
chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
chain.ChainPolicy.CustomTrustStore.Add(authority);

var before = CountReadBytes();
var isValid = chain.Build(authority);
Console.WriteLine($"{args[0]}: valid {isValid}, has read more than 100 kB: {CountReadBytes() - before > 100_000}");

static long CountReadBytes() => long.Parse(File.ReadLines("/proc/self/io").First().Split(' ')[1]);
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

mkdir empty
dotnet bin/Release/net11.0/probe.dll "as usual" | tee output.txt
SSL_CERT_FILE=/dev/null SSL_CERT_DIR=$work/empty dotnet bin/Release/net11.0/probe.dll "without roots" | tee -a output.txt
grep -q '^as usual: valid True.*True$' output.txt && grep -q '^without roots: valid True.*False$' output.txt ||
    { echo "the behaviour has changed"; exit 1; }
