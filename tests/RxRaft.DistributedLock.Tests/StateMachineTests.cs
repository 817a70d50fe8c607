using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.DistributedLock;

public sealed class StateMachineTests
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(1);
    private static readonly LockStateMachine Machine = LockStateMachine.Instance;
    private static readonly LockCommand Expire = Machine.Wrap(new LeaseCommand.Expire());

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait(Category.Name, Category.Slow)]
    public void Results_are_linearizable_in_a_swarm(int seed)
    {
        var machine = new CountedTime();
        var workload = new WorkloadDefinition<LockTable, LockCommand, LockResult>(machine, Generate) { Model = new GuidedModel(machine) };

        Assert.Equal(None, new WorkloadSwarm<LockTable, LockCommand, LockResult>(workload).Run((ulong)seed).Failure);
    }

    [Fact]
    public void Held_locks_survive_a_restore_for_one_lifetime_but_are_not_renewed()
    {
        var table = Apply(LockTable.Empty, Acquire(1, "a"), Acquire(2, "a"));

        var restored = Machine.ApplyRestore(table, isClone: false, new() { ElapsedTime = Expiry / 2 });

        Assert.Equal([1, 2], GetMissing(restored, Renew(Guid.Empty, [new(1, 1), new(2, 0)])));
        Assert.Equal(table.Requests, Machine.Apply(restored, Expire, new() { ElapsedTime = 1.49 * Expiry }).State.Requests);
        Assert.Empty(Machine.Apply(restored, Expire, new() { ElapsedTime = 1.5 * Expiry }).State.Requests);
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(30, 30)]
    [InlineData(3_600, 60)]
    public void Restored_cluster_grants_nothing_while_holders_that_it_does_not_know_may_work(int lifetime, int pause)
    {
        var earlier = Acquire(1, "a") with { Lifetime = lifetime * Expiry };
        var backup = Apply(LockTable.Empty, earlier, new LockCommand.Release(earlier.Key, Expiry));
        var restored = Machine.ApplyRestore(Copy(Machine.StateSerializer, backup), isClone: false, default);

        var waiting = Copy(Machine.StateSerializer, Apply(restored, Acquire(2, "b"), Renew(Guid.Empty, [new(2, 0)])));
        var (table, _) = Machine.Apply(waiting, Expire, new() { ElapsedTime = 100 * Expiry });      // it serves only now

        Assert.True(Machine.GetNextTimer(restored).IsSome);
        Assert.Empty(Machine.Apply(table, Expire, new() { ElapsedTime = (99.99 + pause) * Expiry }).State.GetGrants(Guid.Empty));
        Assert.Single(Machine.Apply(table, Expire, new() { ElapsedTime = (100 + pause) * Expiry }).State.GetGrants(Guid.Empty));
    }

    [Fact]
    public void Operators_see_each_holder_with_the_number_of_its_waiters()
    {
        var table = Apply(LockTable.Empty, Acquire(1, "a") with { Process = "web-1/Shop/7" }, Acquire(2, "a"));

        var holders = Assert.Single(LockStateMachine.Part.Describe(table, default(DateTimeOffset).AddSeconds(75)));

        Assert.Equal(["a", "Exclusive", "1", "1", "web-1/Shop/7", "00:01:15", $"{Guid.Empty}/1"], Assert.Single(holders.Rows));
    }

    [Fact]
    public void Indexes_snapshots_and_messages_agree_with_a_plain_list()
    {
        var (random, machine, model) = (new SeededRandom(1), new CountedTime(), new ListModel());
        var (table, kinds) = (LockTable.Empty, new SortedSet<string>());
        for (var number = 1; number <= 20_000; number++)
        {
            var command = Generate(random, number, table);
            var expected = model.Apply(table, command);
            (table, var result) = machine.Apply(random.NextBool(0.05) ? Copy(Machine.StateSerializer, table) : table, command, default);

            Assert.Equal(expected.Result, result);
            Assert.Equal((command, result), (Copy(Machine.CommandSerializer, command), Copy(Machine.ResultSerializer, result)));
            Assert.Equal(expected.State, table, SimulatedLocks.TableComparer);
            Assert.Equal(
                table.Requests.Values.Where(request => request is { HasWaited: true, Token: > 0 } && request.Key.Holder == GetClient(1))
                    .Select(request => new Grant(request.Key.Number, request.Token)),
                table.GetGrants(GetClient(1)));
            kinds.Add(result.GetType().Name);
        }

        Assert.Equal(6, kinds.Count);
    }

    [Fact]
    public void Tokens_grow_after_each_restore_of_one_backup()
    {
        var (backup, _) = Machine.Apply(LockTable.Empty, Acquire(1, "held"), new() { Term = new(3) });
        var year2200 = (ulong)new DateTimeOffset(2200, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        var tokens = new[] { 3ul, year2200, year2200 + 1 }
            .Select(term => Machine.Apply(backup, Acquire(2, "a"), new() { Term = new(term) }).Result)
            .Select(result => Assert.IsType<LockResult.Granted>(result).Token).ToList();

        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    [Fact]
    public void Holder_from_a_lost_history_renews_neither_its_old_place_in_the_queue_nor_its_new_grant()
    {
        var backup = Apply(LockTable.Empty, Acquire(1, "a"), Acquire(2, "a"));
        var release = new LockCommand.Release(new(Guid.Empty, 1), Expiry);
        var renew = Renew(Guid.Empty, Apply(backup, release).GetGrants(Guid.Empty));
        var restored = new ApplyContext { Term = new(7) };

        Assert.Empty(GetMissing(Apply(backup, release), renew));
        Assert.Equal([2], GetMissing(backup, renew, restored));
        Assert.Equal([2], GetMissing(Machine.Apply(backup, release, restored).State, renew, restored));
    }

    [Fact]
    public void Process_with_a_token_above_the_counter_gets_nothing_until_the_term_has_passed_it()
    {
        var table = Apply(LockTable.Empty, Acquire(1, "a"));
        var acquire = Acquire(3, "b") with { SeenToken = 5_500 };

        Assert.Empty(GetMissing(table, Renew(Guid.Empty, [new Grant(1, 1)], seenToken: 1)));
        Assert.Equal([1], GetMissing(table, Renew(Guid.Empty, [new Grant(1, 1)], seenToken: 2)));
        var rejected = Assert.IsType<LockResult.Rejected>(Machine.Apply(table, acquire, new() { Term = new(5) }).Result);
        Assert.EndsWith("at least 6", rejected.Reason, StringComparison.Ordinal);
        Assert.Equal(new LockResult.Granted(6_001), Machine.Apply(table, acquire, new() { Term = new(6) }).Result);
    }

    [Fact]
    public void Wrong_token_of_one_process_changes_nothing_for_the_others()
    {
        var before = Apply(LockTable.Empty, Acquire(1, "a"), Acquire(2, "a"));
        var acquire = Acquire(1, "b") with { Key = new(GetClient(1), 1), SeenToken = long.MaxValue };

        var after = Apply(before, acquire, Renew(GetClient(1), [], seenToken: long.MaxValue));

        Assert.Equal(before, after);
    }

    [Fact]
    public void State_is_bounded_and_forgets_free_locks()
    {
        var small = new LockStateMachine(maxRequests: 2);
        var table = LockTable.Empty;
        foreach (var number in Enumerable.Range(1, 5))
        {
            (table, _) = small.Apply(table, Acquire(number, $"{number}"), default);
            (table, _) = small.Apply(table, new LockCommand.Release(new(Guid.Empty, -number), Expiry), default);
        }

        Assert.Equal(2, table.Requests.Count);
        Assert.IsType<LockResult.Rejected>(small.Apply(table, Acquire(9, "a"), default).Result);
        Assert.IsType<LockResult.Rejected>(Machine.Apply(table, Acquire(9, new('x', 257)), default).Result);
        (table, _) = small.Apply(table, Expire, new() { ElapsedTime = Expiry });
        Assert.Equal((0, 0), (table.Requests.Count, table.Queues.Count));
        Assert.True(small.GetNextTimer(table).IsNone);
    }

    [Fact]
    public void Steady_requests_fill_the_table_to_its_limit_and_get_the_slots_of_expired_ones()
    {
        var small = new LockStateMachine(maxRequests: 5);
        var (table, accepted) = (LockTable.Empty, 0);
        for (var number = 1; number <= 60; number++)
        {
            var context = new ApplyContext { ElapsedTime = number * Expiry / 20 };
            (table, _) = small.Apply(table, Expire, context);
            (table, var result) = small.Apply(table, Acquire(number, $"{number}"), context);
            if (result is not LockResult.Rejected) accepted++;
            Assert.InRange(table.Requests.Count, 1, 5);
        }

        Assert.Equal(3 * 5, accepted);
    }

    [Fact]
    public void Request_with_an_earlier_deadline_makes_the_expiry_check_earlier()
    {
        var table = Apply(LockTable.Empty, Acquire(1, "a") with { Lifetime = 9 * Expiry });

        Assert.Equal(9 * Expiry, table.Leases.NextCheck);
        Assert.Equal(Expiry, Apply(table, Acquire(2, "b"), Acquire(3, "c") with { Lifetime = 5 * Expiry }).Leases.NextCheck);
    }

    [Fact]
    public void Expiry_check_keeps_a_renewed_request_and_does_not_run_again()
    {
        var renew = Renew(Guid.Empty, [new Grant(1, 1)]);
        var (renewed, _) = Machine.Apply(Apply(LockTable.Empty, Acquire(1, "a")), renew, new() { ElapsedTime = Expiry / 2 });

        var (after, _) = Machine.Apply(renewed, Expire, new() { ElapsedTime = renewed.Leases.NextCheck });

        Assert.Single(after.Requests);
        Assert.True(Machine.GetNextTimer(after).IsNone);
    }

    [Fact]
    public void Pause_between_expiry_checks_grows_with_the_requests_and_survives_a_snapshot()
    {
        var table = Apply(LockTable.Empty, [.. Enumerable.Range(1, 1_000).Select(number => Acquire(number, $"{number}"))]);
        var now = Expiry - TimeSpan.FromTicks(1);

        var (after, _) = Machine.Apply(table, Expire, new() { ElapsedTime = now });

        Assert.Equal(now + TimeSpan.FromMilliseconds(2), Copy(Machine.StateSerializer, after).Leases.NextCheck);
    }

    [Fact]
    public void Command_keeps_the_token_that_its_sender_has_seen() =>
        Assert.Equal(7, Copy<LockCommand>(Machine.CommandSerializer, Acquire(1, "a") with { SeenToken = 7 }).SeenToken);

    [Fact]
    public void Command_of_an_unknown_kind_is_not_read() =>
        Assert.Throws<FormatException>(() => Machine.CommandSerializer.Deserialize(new byte[] { 7 << 3, 1 }));

    private static LockTable Apply(LockTable table, params LockCommand[] commands) =>
        commands.Aggregate(table, (current, command) => Machine.Apply(current, command, default).State);

    private static long[] GetMissing(LockTable table, LockCommand renew, ApplyContext context = default) =>
        [.. Machine.Unwrap(Machine.Apply(table, renew, context).Result).Refused];

    private static LockCommand Renew(Guid holder, Grant[] known, long seenToken = 0) =>
        Machine.Wrap(new LeaseCommand.Renew(holder, new(known.Select(grant => new LeaseClaim(grant.Number, grant.Token))), seenToken));

    private static Guid GetClient(int number) => new(number % 3, 0, 0, new byte[8]);

    private static LockCommand.Acquire Acquire(int number, string name) =>
        new(new(Guid.Empty, number), new(name, LockMode.Exclusive), Expiry, Waits: true);

    private static T Copy<T>(ISerializer<T> serializer, T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes);
        return serializer.Deserialize(bytes.WrittenMemory);
    }

    private static LockCommand Generate(SeededRandom random, int number, LockTable table)
    {
        var known = table.Requests.IsEmpty || random.NextBool(0.1)
            ? new(GetClient(number + 2), number + 2)
            : table.Requests.Keys.ElementAt(random.NextInt(table.Requests.Count));
        var mode = (LockMode)random.NextInt(3);
        var target = new LockTarget(random.NextBool(0.8) ? "a" : "b", mode, mode != LockMode.Semaphore ? 1 : random.NextBool(0.9) ? 2 : 3);
        return random.NextInt(11) switch
        {
            < 5 => new LockCommand.Acquire(new(GetClient(number), number), target, Expiry, Waits: random.NextBool(0.7)),
            < 8 => new LockCommand.Release(known, Expiry),
            < 9 => Renew(known.Holder, [new Grant(known.Number, 0), new Grant(known.Number - 3, 0)]),
            < 10 => Machine.Wrap(new LeaseCommand.SetDeadlines(Prelude.Array(new SilentLease(known, Version: 0, Expiry / 2)))),
            _ => Expire,
        };
    }

    /// <summary>A sequential model cannot know the clock and the term of a command. So here, time passes with the counter.</summary>
    private static TimeSpan GetTime(LockTable table) => TimeSpan.FromMilliseconds(100 * table.Leases.LastToken);

    private sealed class CountedTime : IStateMachine<LockTable, LockCommand, LockResult>
    {
        private readonly System.Collections.Generic.HashSet<(int StateHash, LockCommand Command)> applied = [];

        public LockTable InitialState => Machine.InitialState;

        public ISerializer<LockTable> StateSerializer => Machine.StateSerializer;

        public ISerializer<LockCommand> CommandSerializer => Machine.CommandSerializer;

        public ISerializer<LockResult> ResultSerializer => Machine.ResultSerializer;

        public object GetComparedValue(LockTable state) => Machine.GetComparedValue(state);

        public (LockTable State, LockResult Result) Apply(LockTable state, LockCommand command, ApplyContext context)
        {
            applied.Add((SimulatedLocks.TableComparer.GetHashCode(state), command));
            return Machine.Apply(state, command, new() { FeatureLevel = context.FeatureLevel, ElapsedTime = GetTime(state) });
        }

        public bool HasApplied(LockTable state, LockCommand command) =>
            applied.Contains((SimulatedLocks.TableComparer.GetHashCode(state), command));
    }

    /// <summary>The list model, but only with steps that a node has taken. That can make the check fail, and never makes it pass.</summary>
    /// <remarks>All locks share the counter, so the search cannot be split by name, and would take minutes without this help.</remarks>
    private sealed class GuidedModel(CountedTime machine) : ISequentialModel<LockTable, LockCommand, LockResult>
    {
        private readonly ListModel model = new();

        public LockTable InitialState => model.InitialState;

        public IEqualityComparer<LockTable> StateComparer => model.StateComparer;

        public (LockTable State, LockResult Result) Apply(LockTable state, LockCommand command) =>
            machine.HasApplied(state, command) ? model.Apply(state, command) : (state, new LockResult.Rejected("no client gets this"));
    }

    /// <summary>The rules on a plain list, without indexes: a request holds its lock if it is compatible with all earlier ones.</summary>
    private sealed class ListModel : ISequentialModel<LockTable, LockCommand, LockResult>
    {
        public LockTable InitialState => LockTable.Empty;

        public IEqualityComparer<LockTable> StateComparer => SimulatedLocks.TableComparer;

        public (LockTable State, LockResult Result) Apply(LockTable state, LockCommand command)
        {
            var (all, counter, now) = (state.Requests.Values.ToList(), state.Leases.LastToken, GetTime(state));
            var deadlines = state.Leases.Entries.ToDictionary(lease => lease.Key, lease => lease.Value.Deadline);
            var required = state.Leases.Entries.ToDictionary(lease => lease.Key, lease => lease.Value.RequiredToken);
            var result = command switch
            {
                LockCommand.Acquire acquire => Acquire(acquire),
                LockCommand.Release(var key, _) => Release(key),
                LockCommand.ForLeases(LeaseCommand.Renew(var holder, var claims, _)) => Renew(holder, claims),
                LockCommand.ForLeases(LeaseCommand.SetDeadlines(var silent)) => SetDeadline(silent[0]),
                _ => Expire(),
            };
            var leases = all.ToImmutableSortedDictionary(request => request.Key, request => new LeaseEntry(
                Expiry, deadlines.GetValueOrDefault(request.Key, now + Expiry), Process: "", Since: default, FirstToken: request.Token,
                LastToken: request.Token, RequiredToken: required.GetValueOrDefault(request.Key)));
            return (LockTable.FromSnapshot(new(new() { LastToken = counter, Entries = leases }, [.. all])), result);

            List<LockRequest> GetQueue(LockTarget target) =>
                [.. all.Where(other => other.Target?.GetQueueName() == target.GetQueueName()).OrderBy(other => other.Arrival)];

            static bool Fits(LockTarget target, List<LockRequest> earlier) => target.Mode == LockMode.Shared
                ? earlier.All(other => other.Target!.Mode == LockMode.Shared)
                : earlier.Count < target.MaxCount;

            LockResult Acquire(LockCommand.Acquire acquire)
            {
                var (queue, count) = (GetQueue(acquire.Target), acquire.Target.MaxCount);
                if (all.Any(other => other.Key == acquire.Key)) return new LockResult.Refused();
                if (queue.Find(other => other.Target!.MaxCount != count)?.Target is { MaxCount: var used })
                    return new LockResult.Rejected($"It is in use with a maxCount of {used}, not {count}: use the same in all processes");

                var fits = Fits(acquire.Target, queue);
                if (!fits && !acquire.Waits) return new LockResult.Refused();

                all.Add(new(acquire.Key, acquire.Target, ++counter, fits ? counter : 0, HasWaited: !fits));
                return fits ? new LockResult.Granted(counter) : new LockResult.Queued();
            }

            LockResult Release(LeaseId key)
            {
                if (all.Any(request => request.Key == key)) Remove([.. all.Where(request => request.Key == key && request.Target != null)]);
                else all.Add(new(key, Target: null, Arrival: 0));
                var granted = all.Where(request => request.Token > state.Leases.LastToken && request.Key.Holder == key.Holder);
                return new LockResult.Released
                {
                    Grants = [.. granted.OrderBy(request => request.Token).Select(own => new Grant(own.Key.Number, own.Token))],
                };
            }

            LockResult Renew(Guid holder, Arr<LeaseClaim> claims)
            {
                var (refused, outdated) = (new List<long>(), new List<long>());
                foreach (var (number, token) in claims)
                {
                    var key = new LeaseId(holder, number);
                    if (!required.TryGetValue(key, out var requiredToken)) refused.Add(number);
                    else if (token < requiredToken) outdated.Add(number);
                    else (deadlines[key], required[key]) = (TimeSpan.MaxValue, all.Single(request => request.Key == key).Token);
                }

                return new LockResult.OfLeases(new() { Refused = new(refused), Outdated = new(outdated) });
            }

            LockResult SetDeadline(SilentLease silent)
            {
                if (deadlines.GetValueOrDefault(silent.Id) == TimeSpan.MaxValue) deadlines[silent.Id] = now + silent.Remaining;
                return new LockResult.OfLeases(LeaseResult.Done);
            }

            LockResult Expire()
            {
                Remove([.. all.Where(request => deadlines[request.Key] <= now).OrderBy(request => (deadlines[request.Key], request.Key))]);
                return new LockResult.OfLeases(LeaseResult.Done);
            }

            void Remove(List<LockRequest> ended)
            {
                all.RemoveAll(ended.Contains);
                foreach (var queue in ended.Where(request => request.Target != null).Select(request => GetQueue(request.Target!)))
                    foreach (var waiter in queue.Where((request, place) => request.Token == 0 && Fits(request.Target!, queue[..place])))
                        all[all.IndexOf(waiter)] = waiter with { Token = ++counter };
            }
        }
    }
}
