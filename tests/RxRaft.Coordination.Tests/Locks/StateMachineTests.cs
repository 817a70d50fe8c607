using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using ForLeases = RxRaft.ICommand<RxRaft.DistributedLock.LockTable, RxRaft.Coordination.LeaseResult>;

namespace RxRaft.DistributedLock;

public sealed class StateMachineTests
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(1);
    private static readonly LockStateMachine Machine = LockStateMachine.Instance;
    private static readonly ForLeases Expire = Machine.Wrap(new LeaseCommand.Expire());
    private static readonly LeaseId Lease = new(Guid.Empty, -1);
    private static readonly LockTable Opened = Apply(LockTable.Empty, Open(Lease));

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait(Category.Name, Category.Slow)]
    public void Results_are_linearizable_in_a_swarm(int seed)
    {
        var workload = new Workload<LockTable>(new CountedTime(), Generate) { Model = new ListModel() };

        Assert.Null(new WorkloadSwarm<LockTable>(workload).Run((ulong)seed).Failure);
    }

    [Fact]
    public void Held_locks_survive_a_restore_for_one_lifetime_but_are_not_renewed()
    {
        var table = Apply(Opened, Acquire(1, "a"), Acquire(2, "a"));

        var restored = Machine.ApplyRestore(table, isClone: false, new() { ElapsedTime = Expiry / 2 });

        Assert.True(IsRefused(restored, Renew(Lease, seenToken: 1)));
        Assert.Equal(table.Requests, Machine.Apply(restored, Expire, new() { ElapsedTime = 1.49 * Expiry }).State.Requests);
        Assert.Empty(Machine.Apply(restored, Expire, new() { ElapsedTime = 1.5 * Expiry }).State.Requests);
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(30, 30)]
    [InlineData(3_600, 60)]
    public void Restored_cluster_grants_nothing_while_holders_that_it_does_not_know_may_work(int lifetime, int pause)
    {
        var earlier = new LeaseId(Guid.Empty, -2);
        var backup = Apply(
            LockTable.Empty, Open(earlier, lifetime * Expiry), Acquire(1, "a", lease: -2), Machine.Wrap(new LeaseCommand.Close(earlier)));
        var restored = Machine.ApplyRestore(Copy(Machine.StateSerializer, backup), isClone: false, default);

        var waiting = Copy(Machine.StateSerializer, Apply(restored, Open(Lease), Acquire(2, "b")));
        var (table, _) = Machine.Apply(waiting, Expire, new() { ElapsedTime = 100 * Expiry });      // it serves only now

        Assert.True(Machine.GetNextTimer(restored).HasValue);
        Assert.Empty(Machine.Apply(table, Expire, new() { ElapsedTime = (99.99 + pause) * Expiry }).State.GetGrants(Guid.Empty));
        Assert.Single(Machine.Apply(table, Expire, new() { ElapsedTime = (100 + pause) * Expiry }).State.GetGrants(Guid.Empty));
    }

    [Fact]
    public void Operators_see_each_holder_with_the_number_of_its_waiters()
    {
        var table = Apply(Opened, Acquire(1, "a"), Acquire(2, "a"));

        var holders = Assert.Single(LockStateMachine.Instance.Describe(table, default(DateTimeOffset).AddSeconds(75)));

        Assert.Equal(["a", "Exclusive", "1", "1", "web-1/Shop/7", "00:01:15", $"{Guid.Empty}/1"], Assert.Single(holders.Rows));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Indexes_snapshots_and_messages_agree_with_a_plain_list()
    {
        var (random, machine, model) = (new SeededRandom(1), new CountedTime(), new ListModel());
        var (table, kinds) = (LockTable.Empty, new SortedSet<string>());
        for (var number = 1; number <= 20_000; number++)
        {
            var command = Generate(random, number, table);
            var expected = model.Apply(table, command);
            (table, var result) = machine.Apply(random.NextBool(0.05) ? Copy(Machine.StateSerializer, table) : table, command, default);

            Assert.Equal(expected.Result, result.Value);
            Assert.Equal((command, result), (Copy(Machine.CommandSerializer, command), Copy(Machine.ResultSerializer, result)));
            Assert.Equal(expected.State, table, SimulatedLocks.TableComparer);
            Assert.Equal(
                table.Requests.Values.Where(request => request is { HasWaited: true, Token: > 0 } && request.Key.Holder == GetClient(1))
                    .Select(request => new Grant(request.Key.Number, request.Token)),
                table.GetGrants(GetClient(1)));
            kinds.Add(result.Value!.GetType().Name);
        }

        Assert.Equal(7, kinds.Count);
    }

    [Fact]
    public void Tokens_grow_after_each_restore_of_one_backup()
    {
        var (backup, _) = Machine.Apply(Opened, Acquire(1, "held"), new() { Term = new(3) });
        var year2200 = (ulong)new DateTimeOffset(2200, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        var tokens = new[] { 3ul, year2200, year2200 + 1 }
            .Select(term => Machine.Apply(backup, Acquire(2, "a"), new() { Term = new(term) }).Result)
            .Select(result => Assert.IsType<LockResult.Granted>(result).Token).ToList();

        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    [Fact]
    public void Holder_from_a_lost_history_renews_neither_its_old_place_in_the_queue_nor_its_new_grant()
    {
        var backup = Apply(Opened, Acquire(1, "a"), Acquire(2, "a"));
        var release = new LockCommand.Release(new(Guid.Empty, 1));
        var renew = Renew(Lease, seenToken: Assert.Single(Apply(backup, release).GetGrants(Guid.Empty)).Token);
        var restored = new ApplyContext { Term = new(7) };

        Assert.False(IsRefused(Apply(backup, release), renew));
        Assert.True(IsRefused(backup, renew, restored));
        Assert.True(IsRefused(Copy(Machine.StateSerializer, Machine.Apply(backup, release, restored).State), renew, restored));
    }

    [Fact]
    public void Process_with_a_token_above_the_counter_gets_nothing_until_the_term_has_passed_it()
    {
        var table = Apply(Opened, Acquire(1, "a"));
        var acquire = Acquire(3, "b") with { SeenToken = 5_500 };

        Assert.False(IsRefused(table, Renew(Lease, seenToken: 1)));
        Assert.True(IsRefused(table, Renew(Lease, seenToken: 2)));
        var rejected = Assert.IsType<LockResult.Rejected>(Machine.Apply(table, acquire, new() { Term = new(5) }).Result);
        Assert.EndsWith("at least 6", rejected.Reason, StringComparison.Ordinal);
        Assert.Equal(new LockResult.Granted(6_001), Machine.Apply(table, acquire, new() { Term = new(6) }).Result);
    }

    [Fact]
    public void Wrong_token_of_one_process_changes_nothing_for_the_others()
    {
        var other = Lease with { Holder = GetClient(1) };
        var before = Apply(Opened, Acquire(1, "a"), Acquire(2, "a"), Open(other));
        var acquire = Acquire(1, "b") with { Key = new(GetClient(1), 1), SeenToken = long.MaxValue };
        var open = Machine.Wrap(new LeaseCommand.Open(other with { Number = -2 }, Expiry, "", SeenToken: long.MaxValue));

        var after = Apply(before, acquire, Renew(other, seenToken: long.MaxValue), open);

        Assert.Equal(before, after);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Ten_thousand_processes_have_a_hundred_thousand_waiters_and_no_more()
    {
        var holders = Enumerable.Range(1, 10_000).Select(number => new Guid(number, 0, 0, new byte[8])).ToList();
        var table = Apply(LockTable.Empty, [.. holders.Select(holder => Open(new(holder, -1)))]);
        var requests = from number in Enumerable.Range(1, 10) from holder in holders select new LeaseId(holder, number);
        table = Copy(Machine.StateSerializer, Apply(table, [.. requests.Select(key => Acquire(1, "a") with { Key = key })]));

        Assert.True(IsRefused(table, Open(Lease)));
        Assert.IsType<LockResult.Rejected>(Machine.Apply(table, Acquire(1, "b") with { Key = new(holders[0], 11) }, default).Result);
        table = Apply(table, Machine.Wrap(new LeaseCommand.Close(new(holders[0], -1))));
        Assert.Equal((99_990, 1), (table.Requests.Count, table.GetGrants(holders[1]).Length));
    }

    [Fact]
    public void State_is_bounded_and_forgets_free_locks()
    {
        var small = new LockStateMachine(maxRequests: 2);
        var table = Apply(Opened, SetDeadline(Lease, Expiry));
        foreach (var number in Enumerable.Range(1, 5))
        {
            (table, _) = small.Apply(table, Acquire(number, $"{number}"), default);
            (table, _) = small.Apply(table, new LockCommand.Release(new(Guid.Empty, -number)), default);
        }

        Assert.Equal((2, 2), (table.Requests.Count, table.Leases.Claims.Count));
        Assert.IsType<LockResult.Rejected>(small.Apply(table, Acquire(9, "a"), default).Result);
        Assert.IsType<LockResult.Rejected>(Machine.Apply(table, Acquire(9, new('x', 257)), default).Result);
        (table, _) = small.Apply(table, Expire, new() { ElapsedTime = Expiry });
        Assert.Equal((0, 0, 0, 0), (table.Requests.Count, table.Queues.Count, table.Leases.Claims.Count, table.Leases.Entries.Count));
        Assert.Null(small.GetNextTimer(table));
    }

    [Fact]
    public void Steady_requests_fill_the_table_to_its_limit_and_get_the_slots_of_expired_ones()
    {
        var small = new LockStateMachine(maxRequests: 5);
        var (table, accepted) = (LockTable.Empty, 0);
        for (var number = 1; number <= 60; number++)
        {
            var context = new ApplyContext { ElapsedTime = number * Expiry / 20 };
            foreach (var command in OpenSilent(-number, Expiry).Prepend(Expire)) (table, _) = small.Apply(table, command, context);
            (table, var result) = small.Apply(table, Acquire(number, $"{number}", lease: -number), context);
            if (result is not LockResult.Rejected) accepted++;
            Assert.InRange(table.Requests.Count, 1, 5);
        }

        Assert.Equal(3 * 5, accepted);
    }

    [Fact]
    public void Lease_with_an_earlier_deadline_makes_the_expiry_check_earlier()
    {
        var table = Apply(LockTable.Empty, OpenSilent(1, 9 * Expiry));

        Assert.Equal(9 * Expiry, table.Leases.NextCheck);
        Assert.Equal(Expiry, Apply(table, [.. OpenSilent(2, Expiry), .. OpenSilent(3, 5 * Expiry)]).Leases.NextCheck);
    }

    [Fact]
    public void Expiry_check_keeps_a_renewed_request_and_does_not_run_again()
    {
        var silent = Apply(Opened, Acquire(1, "a"), SetDeadline(Lease, Expiry));
        var (renewed, _) = Machine.Apply(silent, Renew(Lease, seenToken: 1), new() { ElapsedTime = Expiry / 2 });

        var (after, _) = Machine.Apply(renewed, Expire, new() { ElapsedTime = renewed.Leases.NextCheck });

        Assert.Single(after.Requests);
        Assert.Null(Machine.GetNextTimer(after));
    }

    [Fact]
    public void Pause_between_expiry_checks_grows_with_the_leases_and_survives_a_snapshot()
    {
        var table = Apply(LockTable.Empty, [.. Enumerable.Range(1, 1_000).SelectMany(number => OpenSilent(number, Expiry))]);
        var now = Expiry - TimeSpan.FromTicks(1);

        var (after, _) = Machine.Apply(table, Expire, new() { ElapsedTime = now });

        Assert.Equal(now + TimeSpan.FromMilliseconds(2), Copy(Machine.StateSerializer, after).Leases.NextCheck);
    }

    [Fact]
    public void Command_keeps_the_token_that_its_sender_has_seen() =>
        Assert.Equal(7, ((LockCommand)Copy(Machine.CommandSerializer, Acquire(1, "a") with { SeenToken = 7 })).SeenToken);

    [Fact]
    public void Release_grants_nothing_during_the_pause_after_a_restore()
    {
        var restored = Machine.ApplyRestore(Apply(Opened, Acquire(1, "a"), Acquire(2, "a")), isClone: false, default);

        var released = Apply(restored, new LockCommand.Release(new(Guid.Empty, 1)));

        Assert.Equal(0, Assert.Single(released.Requests.Values).Token);
    }

    [Fact]
    public void Command_of_an_unknown_kind_is_not_read() =>
        Assert.Throws<JsonException>(() => Machine.CommandSerializer.Deserialize("{\"steal\":}"u8.ToArray()));

    private static LockTable Apply(LockTable table, params ICommand<LockTable>[] commands) =>
        commands.Aggregate(table, (current, command) => Machine.Apply(current, command, default).State);

    private static bool IsRefused(LockTable table, ForLeases renew, ApplyContext context = default) =>
        Machine.Apply(table, renew, context).Result.Refusal is not null;

    private static ForLeases Open(LeaseId lease, TimeSpan? lifetime = null) =>
        Machine.Wrap(new LeaseCommand.Open(lease, lifetime ?? Expiry, "web-1/Shop/7", SeenToken: 0));

    private static ForLeases[] OpenSilent(long lease, TimeSpan lifetime) =>
        [Open(new(Guid.Empty, lease), lifetime), SetDeadline(new(Guid.Empty, lease), lifetime)];

    private static ForLeases SetDeadline(LeaseId lease, TimeSpan remaining) =>
        Machine.Wrap(new LeaseCommand.SetDeadlines(Prelude.Array(new SilentLease(lease, Version: 0, remaining))));

    private static ForLeases Renew(LeaseId lease, long seenToken) =>
        Machine.Wrap(new LeaseCommand.Renew(lease, KnownToken: 0, Released: default, seenToken));

    private static Guid GetClient(int number) => new(number % 3, 0, 0, new byte[8]);

    private static LockCommand.Acquire Acquire(int number, string name, long lease = -1) =>
        new(new(Guid.Empty, number), new(name, LockMode.Exclusive), lease, Waits: true);

    private static T Copy<T>(ISerializer<T> serializer, T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes);
        return serializer.Deserialize(bytes.WrittenMemory);
    }

    private static ICommand<LockTable> Generate(SeededRandom random, int number, LockTable table)
    {
        var known = table.Requests.IsEmpty || random.NextBool(0.1)
            ? new(GetClient(number + 2), number + 2)
            : table.Requests.Keys.ElementAt(random.NextInt(table.Requests.Count));
        var mode = (LockMode)random.NextInt(3);
        var target = new LockTarget(random.NextBool(0.8) ? "a" : "b", mode, mode != LockMode.Semaphore ? 1 : random.NextBool(0.9) ? 2 : 3);
        var (leases, unused) = (table.Leases.Entries, new LeaseId(GetClient(number), -number));
        var lease = leases.IsEmpty || random.NextBool(0.05) ? unused : leases.Keys.ElementAt(random.NextInt(leases.Count));
        var token = random.NextBool(0.5) ? 0 : Math.Max(0, (leases.GetValueOrDefault(lease)?.LastToken ?? 0) + random.NextInt(3) - 1);
        var released = Prelude.Array(known.Number, known.Number - 3);
        return random.NextInt(28) switch
        {
            var kind when leases.IsEmpty || (kind < 3 && leases.Count < 5) => Open(random.NextBool(0.9) ? unused : lease),
            < 13 => new LockCommand.Acquire(lease with { Number = number }, target, lease.Number, Waits: random.NextBool(0.7)),
            < 19 => new LockCommand.Release(known),
            < 22 => Machine.Wrap(new LeaseCommand.Renew(lease, token, released, SeenToken: token)),
            < 23 => Machine.Wrap(random.NextBool(0.7) ? new LeaseCommand.Release(lease, released) : new LeaseCommand.Close(lease)),
            < 26 => SetDeadline(lease, Expiry / 2),
            _ => Expire,
        };
    }

    /// <summary>A sequential model cannot know the clock and the term of a command. So here, time passes with the counter.</summary>
    private static TimeSpan GetTime(LockTable table) => TimeSpan.FromMilliseconds(100 * table.Leases.LastToken);

    private sealed class CountedTime() : RaftStateMachine<LockTable>(LockJson.WithLeases)
    {
        public override LockTable InitialState => Machine.InitialState;

        public override object GetComparedValue(LockTable state) => Machine.GetComparedValue(state);

        public override (LockTable State, TResult Result) Apply<TResult>(
            LockTable state, ICommand<LockTable, TResult> command, ApplyContext context) =>
            Machine.Apply(state, command, new() { FeatureLevel = context.FeatureLevel, ElapsedTime = GetTime(state) });

        protected override ISerializer<T>? CreateSerializer<T>() => ((ISerializerSource)Machine).CreateSerializer<T>();
    }

    /// <summary>The rules on a plain list, without indexes: a request holds its lock if it is compatible with all earlier ones.</summary>
    private sealed class ListModel : IWorkloadModel<LockTable>
    {
        public LockTable InitialState => LockTable.Empty;

        public IEqualityComparer<LockTable> StateComparer => SimulatedLocks.TableComparer;

        public (LockTable State, object? Result) Apply(LockTable state, ICommand<LockTable> command)
        {
            var (all, counter, now) = (state.Requests.Values.ToList(), state.Leases.LastToken, GetTime(state));
            var leases = state.Leases.Entries.ToDictionary();
            var owners = state.Leases.Claims.ToDictionary(claim => claim.Key, claim => claim.Key with { Number = claim.Value.Lease });
            object result = command switch
            {
                LockCommand.Acquire acquire => Acquire(acquire),
                LockCommand.Release(var key) => Release(key),
                _ => ((LockCommand.ForLeases)command).Command switch
                {
                    LeaseCommand.Open open => Open(open),
                    LeaseCommand.Renew renew => Renew(renew),
                    LeaseCommand.Release(var lease, var numbers) => GiveUp(lease, numbers),
                    LeaseCommand.Close(var lease) => End([lease]),
                    LeaseCommand.SetDeadlines(var silent) => SetDeadline(silent[0]),
                    _ => End([.. leases.Keys.Where(id => leases[id].Deadline <= now).OrderBy(id => (leases[id].Deadline, id))]),
                },
            };
            var table = new LeaseTable
            {
                LastToken = counter,
                Entries = leases.ToImmutableSortedDictionary(
                    lease => lease.Key, lease => lease.Value with { Claims = [.. GetRequests(lease.Key).Select(ToClaim)] }),
                Claims = all.ToImmutableSortedDictionary(
                    one => one.Key, one => new ClaimEntry(owners[one.Key].Number, ToClaim(one), default)),
            };
            return (LockTable.FromSnapshot(new(table, [.. all])), result);

            static LeaseClaim ToClaim(LockRequest one) => new(one.Key.Number, Version: Math.Max(one.Arrival, one.Token), one.Token);

            List<LockRequest> GetRequests(LeaseId lease) => [.. all.Where(one => owners[one.Key] == lease).OrderBy(ToClaim)];

            long Count(LeaseId key) => (leases[owners[key]] = leases[owners[key]] with { LastToken = ++counter }).LastToken;

            List<LockRequest> GetQueue(LockTarget target) =>
                [.. all.Where(other => other.Target.GetQueueName() == target.GetQueueName()).OrderBy(other => other.Arrival)];

            static bool Fits(LockTarget target, List<LockRequest> earlier) => target.Mode == LockMode.Shared
                ? earlier.All(other => other.Target.Mode == LockMode.Shared)
                : earlier.Count < target.MaxCount;

            LockResult Acquire(LockCommand.Acquire acquire)
            {
                var (queue, count) = (GetQueue(acquire.Target), acquire.Target.MaxCount);
                var lease = acquire.Key with { Number = acquire.Lease };
                if (!leases.ContainsKey(lease)) return new LockResult.NoLease();
                if (all.Any(other => other.Key == acquire.Key)) return new LockResult.Refused();
                if (queue.Find(other => other.Target.MaxCount != count)?.Target is { MaxCount: var used })
                    return new LockResult.Rejected($"It is in use with a maxCount of {used}, not {count}: use the same in all processes");

                var fits = Fits(acquire.Target, queue);
                if (!fits && !acquire.Waits) return new LockResult.Refused();

                owners[acquire.Key] = lease;
                all.Add(new(acquire.Key, acquire.Target, Count(acquire.Key), fits ? counter : 0, HasWaited: !fits));
                return fits ? new LockResult.Granted(counter) : new LockResult.Queued();
            }

            LockResult Release(LeaseId key)
            {
                Remove([.. all.Where(request => request.Key == key)]);
                var granted = all.Where(request => request.Token > state.Leases.LastToken && request.Key.Holder == key.Holder);
                return new LockResult.Released
                {
                    Grants = [.. granted.OrderBy(request => request.Token).Select(own => new Grant(own.Key.Number, own.Token))],
                };
            }

            LeaseResult Open(LeaseCommand.Open open) => leases.TryAdd(open.Lease, new(Expiry, open.Process, Since: default, counter))
                ? LeaseResult.Done
                : new() { Refusal = "A lease needs a new id, and a lifetime from 1 s to 1 h" };

            LeaseResult Renew(LeaseCommand.Renew renew)
            {
                var (id, known, released, seen) = renew;
                if (!leases.TryGetValue(id, out var before) || seen > before.LastToken)
                    return new() { Refusal = "the cluster has ended it, an operator has revoked it, or a backup was restored" };

                // What the releases grant is left to the next reply.
                var changes = GetRequests(id).Select(ToClaim).Where(one => one.Version > known && !released.Contains(one.Number)).ToList();
                GiveUp(id, released);
                var isOutdated = changes.Count > 0 && known < before.RequiredToken;
                if (!isOutdated)
                    leases[id] = leases[id] with { Deadline = TimeSpan.MaxValue, RequiredToken = changes.LastOrDefault().Version };
                return new() { IsOutdated = isOutdated, Changes = new(changes), Gone = released };
            }

            LeaseResult GiveUp(LeaseId lease, Arr<long> numbers)
            {
                Remove([.. numbers.AsEnumerable().SelectMany(number => GetRequests(lease).Where(one => one.Key.Number == number))]);
                return LeaseResult.Done;
            }

            LeaseResult SetDeadline(SilentLease silent)
            {
                if (leases.GetValueOrDefault(silent.Id) is { } lease && lease.Deadline == TimeSpan.MaxValue)
                    leases[silent.Id] = lease with { Deadline = now + silent.Remaining };
                return LeaseResult.Done;
            }

            LeaseResult End(List<LeaseId> ended)
            {
                Remove([.. ended.SelectMany(GetRequests)]);
                ended.ForEach(lease => leases.Remove(lease));
                return LeaseResult.Done;
            }

            void Remove(List<LockRequest> ended)
            {
                all.RemoveAll(ended.Contains);
                foreach (var queue in ended.Select(request => GetQueue(request.Target)))
                    foreach (var waiter in queue.Where((request, place) => request.Token == 0 && Fits(request.Target, queue[..place])))
                        all[all.IndexOf(waiter)] = waiter with { Token = Count(waiter.Key) };
            }
        }
    }
}
