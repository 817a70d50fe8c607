#!/usr/bin/env bash
# An interval in virtual time keeps its whole scheduler in memory until it is disposed
#
# Seen with:  System.Reactive 7.0.0 on .NET 11.0.0, on 2027-01-08
# The guess:  virtual time uses no timer of the system. So when a test drops its scheduler, all that waits in it is collected.
# What is so: that holds for Observable.Timer with one due time, but not for Observable.Interval. For a scheduler that has a stopwatch and
#             no periodic timer of its own, Rx subscribes to a static event that reports a suspended application. That event keeps the
#             scheduler alive, and with it all other queued work.
# Why it matters: a simulation kills a process by dropping it, without disposing anything. Each such run then stays in memory. A search over
#             2,300 seeds had grown to 13 GB.
#
# Output seen:
#   Timer, abandoned: collected
#   Interval, abandoned: kept
#   Interval, disposed: collected
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > interval.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="System.Reactive" Version="[7.0.0]" />
  </ItemGroup>
</Project>
END
cat > Program.cs <<'END'
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;

var minute = TimeSpan.FromMinutes(1);
Show("Timer, abandoned", time => Observable.Timer(minute, time).Subscribe());
Show("Interval, abandoned", time => Observable.Interval(minute, time).Subscribe());
Show("Interval, disposed", time => Observable.Interval(minute, time).Subscribe().Dispose());

static void Show(string name, Action<IScheduler> use)
{
    var scheduler = UseAndDrop(use);
    GC.Collect();
    Console.WriteLine($"{name}: {(scheduler.IsAlive ? "kept" : "collected")}");
}

[MethodImpl(MethodImplOptions.NoInlining)]
static WeakReference UseAndDrop(Action<IScheduler> use)
{
    var time = new HistoricalScheduler();
    use(time);
    return new(time);
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/interval.dll | tee output.txt
[ "$(awk '{ print $NF }' output.txt | xargs)" = "collected kept collected" ] || { echo "the behaviour has changed"; exit 1; }
