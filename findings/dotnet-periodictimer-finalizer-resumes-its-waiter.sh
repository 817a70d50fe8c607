#!/usr/bin/env bash
# The garbage collector ends the wait for a PeriodicTimer whose TimeProvider has dropped its timer
#
# Seen with:  .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  an async method that waits for a timer that never fires is never resumed. If nothing refers to it, it is collected silently.
# What is so: that holds for Task.Delay. But PeriodicTimer has a finalizer that disposes it, and that completes the pending
#             WaitForNextTickAsync with false. The method continues on the thread pool, and runs its finally blocks.
# Why it matters: a simulation kills a process by forgetting its timers. Its code would then run after its death, at the moment of some
#             garbage collection. The timers of a dead process must stay reachable.
#
# Output seen:
#   Task.Delay: never resumed
#   PeriodicTimer: resumed
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > timer.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
var second = TimeSpan.FromSeconds(1);
Show("Task.Delay", () => Task.Delay(second, new ForgetfulTime()));
Show("PeriodicTimer", () => new PeriodicTimer(second, new ForgetfulTime()).WaitForNextTickAsync().AsTask());

static void Show(string name, Func<Task> wait)
{
    var resumed = new ManualResetEventSlim();
    var starter = new Thread(() => wait().ContinueWith(_ => resumed.Set()));    // leaves no reference on this stack
    starter.Start();
    starter.Join();
    GC.Collect();
    GC.WaitForPendingFinalizers();
    Console.WriteLine($"{name}: {(resumed.Wait(2000) ? "resumed" : "never resumed")}");
}

sealed class ForgetfulTime : TimeProvider, ITimer
{
    public override ITimer CreateTimer(TimerCallback callback, object state, TimeSpan dueTime, TimeSpan period) => this;
    public bool Change(TimeSpan dueTime, TimeSpan period) => true;
    public void Dispose() { }
    public ValueTask DisposeAsync() => default;
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/timer.dll | tee output.txt
grep -qx 'Task.Delay: never resumed' output.txt && grep -qx 'PeriodicTimer: resumed' output.txt ||
    { echo "the behaviour has changed"; exit 1; }
