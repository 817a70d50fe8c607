#!/usr/bin/env bash
# After CancelAsync, a linked token is not cancelled until the thread pool has a free thread
#
# Seen with:  .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  CancelAsync cancels the token, and with it all tokens that are linked to it. Only the user's callbacks run later.
# What is so: a link is a callback like any other. While the pool is busy, the source says "cancelled" and the linked token does not.
# Why it matters: the holder of a lease usually links its "lease lost" token with others. A busy pool is also a common reason why a
#             lease was not renewed. So the work sees a valid token exactly when another process gets the lock.
#
# Output seen:
#   pool busy: source cancelled True, linked token cancelled False
#   pool free: source cancelled True, linked token cancelled True
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > linked.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
// A pool of one thread, which has other work until the first line is printed.
if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1)) return 2;
using ManualResetEventSlim started = new(), finished = new();
ThreadPool.QueueUserWorkItem(_ => { started.Set(); finished.Wait(); });
started.Wait();

using var source = new CancellationTokenSource();
using var linked = CancellationTokenSource.CreateLinkedTokenSource(source.Token);
var cancellation = source.CancelAsync();
linked.Token.WaitHandle.WaitOne(TimeSpan.FromSeconds(1));
Show("busy");
finished.Set();
cancellation.Wait();
Show("free");
return 0;

void Show(string pool) => Console.WriteLine(
    $"pool {pool}: source cancelled {source.IsCancellationRequested}, linked token cancelled {linked.IsCancellationRequested}");
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/linked.dll | tee output.txt
grep -qx 'pool busy: source cancelled True, linked token cancelled False' output.txt || { echo "the behaviour has changed"; exit 1; }
grep -qx 'pool free: source cancelled True, linked token cancelled True' output.txt || { echo "the behaviour has changed"; exit 1; }
