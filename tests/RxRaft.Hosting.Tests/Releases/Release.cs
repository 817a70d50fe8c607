using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Releases;

/// <summary>The meanings of what a command adds to the state, answers, and puts into the outbox.</summary>
internal sealed record Effects(string Item, string Result, string Mail);

/// <summary>A command of a release.</summary>
/// <param name="SendAsync">Proposes it with an idempotency key, and returns the meaning of the result.</param>
/// <param name="Predict">Applies the rule at a level. No cluster and no serializer takes part.</param>
internal sealed record Request(Func<IServiceProvider, string, Task<string>> SendAsync, Func<int, Effects> Predict);

/// <summary>One version of a program. The first requests of all releases in a <see cref="Change"/> must mean the same.</summary>
internal abstract record Release
{
    /// <summary>A level that is stated by hand. By default the attributes decide.</summary>
    public int? MaxLevel { get; init; }

    public int? MinLevel { get; init; }

    /// <summary>Words of this release, and what the first release calls them.</summary>
    public (string Own, string First)? Synonym { get; init; }

    /// <summary>What <c>UpgradeState</c> is meant to do to the words of the existing items.</summary>
    public (string Before, string After)? Migration { get; init; }

    /// <summary>A member that has lost its meaning at the level of this release. A node may keep or drop its values.</summary>
    public string? RemovedMember { get; init; }

    /// <summary>Null for JSON.</summary>
    public IFormat? Format { get; init; }

    public abstract int Level { get; }

    public abstract IEnumerable<string> InitialItems { get; }

    public abstract IReadOnlyList<Request> Requests { get; }

    /// <summary>They must be rejected below the level of this release.</summary>
    public abstract IReadOnlyList<Request> AddedRequests { get; }

    /// <summary>They must be rejected from the level of this release on.</summary>
    public abstract IReadOnlyList<Request> RemovedRequests { get; }

    /// <summary>Only the commands have types of their own. The state notes how a node has understood each.</summary>
    public static Release<IPut, string, int, int> Accepts(params IPut[] commands) =>
        new(commands, (command, _) => (Meaning.Of(command), 0, 0));

    /// <summary>The command, the state and the result have the value.</summary>
    public static Release<T, T, T, int> Stores<T>(params T[] values) => new(values, (value, _) => (value, value, 0));

    /// <summary>Only the state has the type. The rule gets an amount and the active level.</summary>
    public static Release<int, T, int, int> Computes<T>(Func<int, int, T> rule) =>
        new([5, 7], (amount, level) => (rule(amount, level), amount, amount));

    /// <summary>Only the result has the type.</summary>
    public static Release<int, int, T, int> Answers<T>(Func<int, int, T> rule) =>
        new([5, 7], (amount, level) => (amount, rule(amount, level), amount));

    /// <summary>Only the outbox has the type.</summary>
    public static Release<int, int, int, T> Mails<T>(Func<int, int, T> rule) =>
        new([5, 7], (amount, level) => (amount, amount, rule(amount, level)));

    public string Describe(object? value) =>
        Synonym is var (own, first) ? Meaning.Of(value).Replace(own, first, StringComparison.Ordinal) : Meaning.Of(value);

    public abstract void AddTo(RaftBuilder raft);

    /// <summary>A linearizable read.</summary>
    public abstract Task<string[]> ReadItemsAsync(IServiceProvider services);

    /// <summary>Replays the recordings in a directory, and adds those that are missing.</summary>
    public abstract void RunUpgradeTest(string directory);
}

/// <param name="Values">The commands, or the values that they carry.</param>
/// <param name="Rule">Gets one of those, and the active level.</param>
internal sealed record Release<TValue, TItem, TResult, TMail>(
    TValue[] Values, Func<TValue, int, (TItem Item, TResult Result, TMail Mail)> Rule) : Release
{
    public TValue[] Added { get; init; } = [];

    public TValue[] Removed { get; init; } = [];

    /// <summary>Values that the workload of the upgrade test has, but that nobody happens to send to the cluster.</summary>
    public TValue[] Rare { get; init; } = [];

    /// <summary>The items of the initial state.</summary>
    public TItem[] Seed { get; init; } = [];

    /// <summary>Converts each item when the level of this release becomes active.</summary>
    public Func<TItem, TItem> Upgrade { get; init; } = item => item;

    /// <summary>For <c>GetFeatureLevel</c>, which only a serializer of one's own needs.</summary>
    public Func<TValue, int> GetLevel { get; init; } = _ => 1;

    public override int Level => new Machine(this).MaxFeatureLevel;

    public override IEnumerable<string> InitialItems => Seed.Select(item => Describe(item));

    public override IReadOnlyList<Request> Requests => [.. Values.Select(CreateRequest)];

    public override IReadOnlyList<Request> AddedRequests => [.. Added.Select(CreateRequest)];

    public override IReadOnlyList<Request> RemovedRequests => [.. Removed.Select(CreateRequest)];

    private IPut<TItem, TResult, TMail>[] Commands => [.. Values.Concat(Added).Concat(Removed).Concat(Rare).Select(ToCommand)];

    public override void AddTo(RaftBuilder raft)
    {
        raft.Services.AddSingleton<Release>(this);
        raft.AddStateMachine(new Machine(this), machine =>
        {
            if (raft.IsNode) machine.AddOutbox<TMail, MailSender<TMail>>(book => book.Mails, key => new MarkSent<TItem, TMail>(key));
        });
    }

    public override async Task<string[]> ReadItemsAsync(IServiceProvider services) =>
        [.. (await GetClient(services).ReadStateAsync()).Items.Select(item => Describe(item))];

    public override void RunUpgradeTest(string directory)
    {
        var commands = Commands;
        var workload = new Workload<Book<TItem, TMail>>(new Machine(this), (random, _, _) => commands[random.NextInt(commands.Length)]);
        UpgradeTest.RecordMissing(workload, directory, commandCount: 30);
    }

    private static IRaftClient<Book<TItem, TMail>> GetClient(IServiceProvider services) =>
        services.GetRequiredService<IRaftClient<Book<TItem, TMail>>>();

    private static IPut<TItem, TResult, TMail> ToCommand(TValue value) =>
        value as IPut<TItem, TResult, TMail> ?? new Put<TValue, TItem, TResult, TMail>(value);

    private static TValue ToValue(object command) => command is Put<TValue, TItem, TResult, TMail> put ? put.Value : (TValue)command;

    private Request CreateRequest(TValue value) => new(
        async (services, key) => Describe(await GetClient(services).ProposeAsync(ToCommand(value), key)),
        level =>
        {
            var (item, result, mail) = Rule(value, level);
            return new(Describe(item), Describe(result), Describe(mail));
        });

    private sealed class Machine(Release<TValue, TItem, TResult, TMail> release) : RaftStateMachine<Book<TItem, TMail>>(
        commandTypes: [typeof(MarkSent<TItem, TMail>), .. release.Commands.Select(command => command.GetType())])
    {
        public override Book<TItem, TMail> InitialState => new([.. release.Seed], new("mails"));

        public override bool AllowsMutableTypes => release.Format is not null;

        public override int MaxFeatureLevel => release.MaxLevel ?? base.MaxFeatureLevel;

        public override int MinFeatureLevel => release.MinLevel ?? base.MinFeatureLevel;

        public override int GetFeatureLevel(ICommand<Book<TItem, TMail>> command) =>
            command is IPut<TItem, TResult, TMail> ? release.GetLevel(ToValue(command)) : 1;

        public override Book<TItem, TMail> UpgradeState(Book<TItem, TMail> state, int featureLevel) =>
            featureLevel == MaxFeatureLevel ? state with { Items = state.Items.ConvertAll(release.Upgrade) } : state;

        public override (Book<TItem, TMail> State, T Result) Apply<T>(
            Book<TItem, TMail> state, ICommand<Book<TItem, TMail>, T> command, ApplyContext context)
        {
            if (command is MarkSent<TItem, TMail>) return base.Apply(state, command, context);

            var (item, result, mail) = release.Rule(ToValue(command), context.FeatureLevel);
            return (new(state.Items.Add(item), state.Mails.Add(mail, context)), (T)(object)result!);
        }

        protected override ISerializer<T>? CreateSerializer<T>() => release.Format?.CreateSerializer<T>();
    }
}

internal interface IFormat
{
    ISerializer<T>? CreateSerializer<T>();
}
