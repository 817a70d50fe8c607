using System.Diagnostics;
using System.Diagnostics.Metrics;
using Orleans.Storage;
using RxRaft.Testing;

namespace RxRaft.Orleans;

public sealed class GrainStorageTests(SharedSilo silo) : IClassFixture<SharedSilo>
{
    private readonly IGrainStorage storage = silo.Host.Services.GetRequiredKeyedService<IGrainStorage>("Default");
    private readonly GrainId grain = GrainId.Create("user", $"{Guid.NewGuid()}");

    [Fact]
    public async Task State_is_new_until_it_is_written_and_after_it_is_cleared()
    {
        var state = await ReadAsync();
        Assert.Equal((0, null, false), (state.State!.Count, state.ETag, state.RecordExists));

        state.State.Add("日本");
        await storage.WriteStateAsync("list", grain, state);
        var read = await ReadAsync();
        Assert.Equal(("日本", state.ETag, true, true), (read.State!.Single(), read.ETag, read.RecordExists, state.RecordExists));

        await storage.ClearStateAsync("list", grain, state);
        await storage.ReadStateAsync("list", grain, read);
        Assert.All([state, read], one => Assert.Equal((0, null, false), (one.State!.Count, one.ETag, one.RecordExists)));
        await storage.ClearStateAsync("list", grain, state);
    }

    [Fact]
    public async Task Old_or_missing_ETag_neither_writes_nor_clears_also_after_the_state_was_created_again()
    {
        var state = new GrainState<List<string>>(["first"]);
        await storage.WriteStateAsync("list", grain, state);
        var old = await ReadAsync();
        await storage.ClearStateAsync("list", grain, state);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("list", grain, old));
        await storage.WriteStateAsync("list", grain, new GrainState<List<string>>(["second"]));

        foreach (var stale in new[] { old, new([]) })
        {
            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("list", grain, stale));
            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("list", grain, stale));
        }

        Assert.Equal(["second"], (await ReadAsync()).State);
    }

    [Fact]
    public async Task Services_providers_and_names_of_states_are_separate()
    {
        await storage.WriteStateAsync("other", grain, new GrainState<int>(1));
        await silo.Host.Services.GetRequiredKeyedService<IGrainStorage>("other").WriteStateAsync("list", grain, new GrainState<int>(2));
        await LocalCluster.CreateProvider<RaftGrainStorage>(silo.Host, "service", "Default")
            .WriteStateAsync("list", grain, new GrainState<int>(3));

        Assert.False((await ReadAsync()).RecordExists);
    }

    [Fact]
    public async Task State_may_have_64_KiB()
    {
        // The serializer adds some bytes, so the text shrinks until it fits.
        var (length, refusal) = (64 << 10, "");
        for (; length > 65_000 && await Record.ExceptionAsync(WriteAsync) is { } failure; length--) refusal = failure.Message;

        Assert.Contains("has 65537 bytes", refusal, StringComparison.Ordinal);
        Assert.Equal(length, (await ReadAsync()).State!.Single().Length);

        Task WriteAsync() => storage.WriteStateAsync("list", grain, new GrainState<List<string>>([new('x', length)]));
    }

    [Fact]
    public async Task State_above_the_limit_is_refused_and_the_stored_one_stays()
    {
        var state = new GrainState<List<string>>([new('x', 60_000)]);
        await storage.WriteStateAsync("list", grain, state);
        state.State!.Add(new('y', 6_000));

        var failure = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync("list", grain, state));

        Assert.Contains("MaxGrainStateBytes is 65536: use another storage provider", failure.Message, StringComparison.Ordinal);
        Assert.Single((await ReadAsync()).State!);
    }

    [Fact]
    public async Task Metrics_have_the_outcome_of_each_request_and_the_size_of_each_state()
    {
        var (outcomes, sizes) = (new List<object?>(), new List<int>());
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("rxraft.orleans.", StringComparison.Ordinal)) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, size, _, _) => sizes.Add(size));
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) =>
        {
            if (tags[0].Value is "WriteGrain") outcomes.Add(tags[1].Value);
        });
        listener.Start();

        await storage.WriteStateAsync("number", grain, new GrainState<int>(1));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("number", grain, new GrainState<int>(234)));

        Assert.Equal(["done", "conflict"], outcomes);
        Assert.Equal([1, 3], sizes);
    }

    [Fact]
    public async Task Listener_of_metrics_that_throws_fails_no_write()
    {
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("rxraft.orleans.", StringComparison.Ordinal)) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, _, _, _) => throw new InvalidOperationException("size"));
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => throw new InvalidOperationException("duration"));
        listener.Start();
        var stored = new GrainState<int>(0);

        await storage.WriteStateAsync("number", grain, new GrainState<int>(7));
        await storage.ReadStateAsync("number", grain, stored);

        Assert.Equal(7, stored.State);
    }

    [Fact]
    public async Task Concurrent_reads_and_writes_are_linearizable()
    {
        var (history, clock, gate) = (History<Access, int>.Empty, Stopwatch.StartNew(), new Lock());

        await Task.WhenAll(Enumerable.Range(1, 4).Select(client => Task.Run(async () =>
        {
            var state = new GrainState<int>(0);
            foreach (var value in Enumerable.Range(client * 100, 25))
            {
                lock (gate) history = history.AddInvocation(client, new(null, 0), clock.Elapsed);
                await storage.ReadStateAsync("number", grain, state);
                lock (gate) history = history.AddReturn(client, state.State, clock.Elapsed);
                lock (gate) history = history.AddInvocation(client, new(state.State, value), clock.Elapsed);
                state.State = value;
                var conflict = await Record.ExceptionAsync(() => storage.WriteStateAsync("number", grain, state));
                lock (gate) history = history.AddReturn(client, conflict is InconsistentStateException ? -1 : value, clock.Elapsed);
            }
        })));

        Assert.IsType<LinearizabilityResult<Access, int>.Linearizable>(LinearizabilityChecker.Check(history, new Register()));
    }

    private async Task<GrainState<List<string>>> ReadAsync()
    {
        var state = new GrainState<List<string>>();
        await storage.ReadStateAsync("list", grain, state);
        return state;
    }

    /// <param name="Expected">The value that a write replaces; null for a read.</param>
    private sealed record Access(int? Expected, int Value);

    private sealed class Register : ISequentialModel<int, Access, int>
    {
        public int InitialState => 0;

        public (int State, int Result) Apply(int state, Access access) =>
            access.Expected is null ? (state, state) : access.Expected == state ? (access.Value, access.Value) : (state, -1);
    }
}
