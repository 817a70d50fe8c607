#!/usr/bin/env bash
# Of several awaits of one task, only the first continues on the thread that completes it
#
# Seen with:  .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  without a synchronization context and without RunContinuationsAsynchronously, all awaits of a task have continued when
#             SetResult returns.
# What is so: only the first has. The others are queued to the thread pool. Continuations of ContinueWith with ExecuteSynchronously
#             all run at once.
# Why it matters: a simulation in virtual time is deterministic only while it stays on one thread. Two requests that wait for the same
#             task, such as the opening of a session, leave that thread, and the same seed then gives different runs. One request at a
#             time never shows it.
#
# Output seen:
#   await: same thread, thread pool, thread pool
#   ContinueWith: same thread, same thread, same thread
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > inline.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
Show("await", async task => { await task.ConfigureAwait(false); return Where(); });
Show("ContinueWith", task => task.ContinueWith(_ => Where(), TaskContinuationOptions.ExecuteSynchronously));

static string Where() => Thread.CurrentThread.IsThreadPoolThread ? "thread pool" : "same thread";

static void Show(string name, Func<Task, Task<string>> wait)
{
    var source = new TaskCompletionSource();
    Task<string>[] waiters = [wait(source.Task), wait(source.Task), wait(source.Task)];
    source.SetResult();
    Console.WriteLine($"{name}: {string.Join(", ", Task.WhenAll(waiters).Result)}");
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/inline.dll | tee output.txt
grep -qx 'await: same thread, thread pool, thread pool' output.txt || { echo "the behaviour has changed"; exit 1; }
grep -qx 'ContinueWith: same thread, same thread, same thread' output.txt || { echo "the behaviour has changed"; exit 1; }
