using System.IO;
using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft.Verification.Network;

/// <summary>Runs a test on the simulated sockets of the network swarm, once for each of a few seeds.</summary>
internal static class Script
{
    private const string SeedsVariable = "RXRAFT_NETWORK_SEEDS";

    /// <summary>By default enough to take each of four choices twice. See <see cref="World.Pick"/>.</summary>
    private static SeedRange Seeds => Environment.GetEnvironmentVariable(SeedsVariable) is { Length: > 0 } text
        ? SeedRange.Parse(text).IfNone(() => throw new FormatException($"{SeedsVariable} is {text}: use a number, or a range like 1..80"))
        : new(1, 8);

    public static void Play(Action<World> script, [CallerMemberName] string test = "") => Play(script, test, Seeds);

    /// <summary>Fails at the first seed that breaks a check. The failure of a single seed shows every frame and event.</summary>
    public static void Play(Action<World> script, string test, SeedRange seeds)
    {
        foreach (var seed in seeds.Seeds)
        {
            using var trace = seeds.Count == 1 ? new StringWriter() : null;
            var world = new World(test, seed, trace);

            // With the synchronization context of xunit, .NET would move continuations to the pool.
            var thread = new Thread(() => world.Play(script)) { IsBackground = true };
            thread.Start();
            if (!thread.Join(World.HangTime)) world.Fail("Nothing hangs", $"no end within {World.HangTime}");
            if (world.Failure is null) continue;

            Assert.Fail($"""
                Seed {seed}, {world.Failure}
                  plan: {world.Plan}
                  repeat: {SeedsVariable}={seed} dotnet test tests/RxRaft.Verification.Tests --filter {test}
                {trace}
                """);
        }
    }
}
