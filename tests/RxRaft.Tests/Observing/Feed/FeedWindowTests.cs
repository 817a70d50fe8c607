using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class FeedWindowTests
{
    [Fact]
    public void Window_has_exactly_the_latest_commands_that_fit()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var limits = new Limits { MaxFeedCommands = random.Next(1, 50), MaxFeedBytes = random.Next(1, 1_500) };
            var window = new FeedWindow<int>(0, limits);
            var kept = new List<AppliedCommand>();
            var floor = LogPosition.Zero;
            for (var index = 1UL; index < 200; index++)
            {
                kept.Add(Append(window, index, random.Next(100)));
                while (kept.Count > limits.MaxFeedCommands || kept.Sum(GetSize) > limits.MaxFeedBytes)
                {
                    floor = GetPosition(kept[0].Index.Value);
                    kept.RemoveAt(0);
                }

                Assert.True(kept.Select(Describe).SequenceEqual(ReadAll(window, floor).Select(Describe)), $"seed {seed}, index {index}");
                if (floor.Index.Value > 1) Assert.Equal(ResetCause.TooOld, window.Read(GetPosition(floor.Index.Value - 1)).Reset?.Cause);
            }
        }
    }

    [Fact]
    public async Task Reader_never_gets_a_command_that_was_overwritten_while_it_copied()
    {
        var window = new FeedWindow<int>(0, new() { MaxFeedCommands = 8 });
        using var done = new CancellationTokenSource();
        var writer = Task.Factory.StartNew(() =>
        {
            for (var index = 1UL; !done.IsCancellationRequested; index++) Append(window, index, length: 4_000);
        }, TaskCreationOptions.LongRunning);

        try
        {
            for (var reads = 0; reads < 5_000; reads++)
            {
                var page = window.Read(GetPosition(Math.Max(8, window.Latest.Entry.Index.Value) - 8));
                for (var i = 0; i < page.Commands.Count; i++)
                {
                    var (index, bytes, stored, _) = page.Commands[i];
                    var result = stored.Unwrap<ulong>();
                    Assert.True(result == index.Value && !bytes.Span.ContainsAnyExcept((byte)result), $"{index} is torn");
                }
            }
        }
        finally
        {
            await done.CancelAsync();
            await writer;
        }
    }

    [Fact]
    public void Large_result_has_a_page_of_its_own_so_that_a_stopped_subscriber_keeps_no_other()
    {
        var window = new FeedWindow<int>(0, new());
        int[] sizes = [10, 10, 1 << 20, 1 << 20, 10];
        for (var index = 1UL; index <= 5; index++)
            window.Append(new(new(index), new byte[1], default), sizes[index - 1], GetPosition(index), state: 0, isConfiguration: false);

        Assert.Equal(2, window.Read(LogPosition.Zero).Commands.Count);
        Assert.Equal(1, window.Read(GetPosition(2)).Commands.Count);
    }

    [Fact]
    public void Stream_of_states_begins_at_the_latest_one_and_misses_none_while_another_thread_appends()
    {
        for (var round = 0; round < 50; round++)
        {
            var window = new FeedWindow<int>(0, new());
            var observers = new ObserverTrampoline(Scheduler.Immediate);
            var indexes = new List<int>();
            var writer = new Thread(() =>
            {
                for (var index = 1UL; index <= 5_000; index++) Append(window, index, length: 1);
            });
            writer.Start();
            SpinWait.SpinUntil(() => window.Latest.Entry.Index > LogIndex.Zero);

            using var subscription = window.GetStates(observers).Subscribe(applied => indexes.Add((int)applied.Index.Value));
            writer.Join();

            Assert.NotEqual(0, indexes[0]);
            Assert.Equal(Enumerable.Sequence(indexes[0], endInclusive: 5_000, step: 1), indexes);
        }
    }

    [Fact]
    public void Large_results_of_small_commands_push_old_ones_out()
    {
        var window = new FeedWindow<int>(0, new() { MaxFeedBytes = 2_500 });

        for (var index = 1UL; index <= 3; index++)
            window.Append(new(new(index), new byte[1], default), resultSize: 1_000, GetPosition(index), state: 0, isConfiguration: false);

        Assert.Equal(ResetCause.TooOld, window.Read(LogPosition.Zero).Reset?.Cause);
        Assert.Equal(2, window.Read(GetPosition(1)).Commands.Count);
    }

    [Fact]
    public void Decoded_values_take_a_sixteenth_of_the_window_and_belong_to_one_history()
    {
        var values = new RecentValues<byte[]>(windowBytes: 16 * 35_000);
        var positions = Enumerable.Range(1, 100).Select(index => new FeedPosition(new(1), GetPosition((ulong)index))).ToList();

        foreach (var position in positions) values.Add(position, new byte[10_000]);

        Assert.Equal(positions[^3..], positions.Where(position => values.TryGet(position, out _)));
        Assert.False(values.TryGet(positions[^1] with { History = new(2) }, out _));
    }

    /// <summary>Each term has 16 entries.</summary>
    private static LogPosition GetPosition(ulong index) => new(new((index + 15) / 16), new(index));

    private static int GetSize(AppliedCommand command) => CommandRing.SlotBytes + command.Bytes.Length;

    private static string Describe(AppliedCommand command) =>
        $"{command.Index} {command.Result} {Convert.ToBase64String(command.Bytes.Span)}";

    private static AppliedCommand Append(FeedWindow<int> window, ulong index, int length)
    {
        var bytes = new byte[length];
        bytes.AsSpan().Fill((byte)index);
        var command = new AppliedCommand(new(index), bytes, RaftResult.Create<byte[], ulong>(index));
        window.Append(command, resultSize: 0, GetPosition(index), state: 0, isConfiguration: false);
        return command;
    }

    private static IEnumerable<AppliedCommand> ReadAll(FeedWindow<int> window, LogPosition after)
    {
        while (after != window.Latest.Entry)
        {
            var page = window.Read(after);
            Assert.Null(page.Reset);
            for (var i = 0; i < page.Commands.Count; i++)
            {
                Assert.Equal(GetPosition(page.Commands[i].Index.Value).Term, page.Last.Term);
                yield return page.Commands[i];
            }

            after = page.Last;
        }
    }
}
