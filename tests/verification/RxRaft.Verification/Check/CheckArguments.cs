using System.Linq;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Verification;

/// <summary>The options of the subcommand <c>check</c>.</summary>
internal static class CheckArguments
{
    private static readonly Seq<Setting> Settings = Seq(
        CreateSetting(
            CommandOptions.CreateNumber("--nodes N", "Number of voters, from 1 to 5 (default 3).", 1, 5),
            (options, n) => options with { Configuration = CreateConfiguration(n) }),
        Bound("--terms", "Highest term in which a node can start an election (3).", (bounds, n) => bounds with { Terms = n }),
        Bound("--entries", "Maximum length of a log, with the no-op entries of leaders (2).", (bounds, n) => bounds with { Entries = n }),
        Bound("--proposals", "Commands that clients propose (1).", (bounds, n) => bounds with { Proposals = n }),
        Bound("--reads", "Reads that clients request (0).", (bounds, n) => bounds with { Reads = n }),
        Bound("--timeouts", "Election timeouts that expire (as many as --terms).", (bounds, n) => bounds with { Timeouts = n }),
        Bound(
            "--heartbeats", "Periodic heartbeats, in addition to the messages that leaders send immediately (0).",
            (bounds, n) => bounds with { Heartbeats = n }),
        Bound("--crashes", "Crashes, between two steps or during a step (0).", (bounds, n) => bounds with { Crashes = n }),
        Bound("--duplicates", "Messages that are delivered twice or sent again (0).", (bounds, n) => bounds with { Duplicates = n }),
        Bound("--in-flight", "Messages that can be in flight at the same time (4).", (bounds, n) => bounds with { InFlight = n }),
        Bound("--transfers", "Leadership transfers that clients request (0).", (bounds, n) => bounds with { Transfers = n }),
        Number(
            "--remove", "A client requests at any moment to remove node N (none).",
            (options, n) => AddChange(options, new MembershipChange.Remove(new NodeId((ulong)n)))),
        Number(
            "--add", "A client requests to add node N as a voter, after the request of --remove (none).",
            (options, n) => AddVoter(options, new NodeId((ulong)n))),
        Switch(
            "--blank", "Start with blank disks, so that the nodes have to found the cluster (off).",
            (options, isOn) => !isOn ? options : options with { StartsBlank = true, Bounds = options.Bounds with { Discoveries = 1 } }),
        Bound(
            "--discoveries", "Times that a node without a place in the cluster asks the others again (0; with --blank, 1).",
            (bounds, n) => bounds with { Discoveries = n }),
        Bound("--wipes", "Times that a node restarts with a blank disk (0).", (bounds, n) => bounds with { Wipes = n }),
        Bound("--returns", "Times that a node restarts with a disk from before a wipe (0).", (bounds, n) => bounds with { Returns = n }),
        Bound("--depth", "Maximum number of steps (unbounded).", (bounds, n) => bounds with { Depth = n }),
        Bound("--states", "Stop at the end of a level after this many states (1000000000).", (bounds, n) => bounds with { States = n }),
        Switch(
            "--figure-8", "Start as in Figure 8 of the Raft paper: S1 led term 2 and S3 term 3, each with an entry at index 2 (off).",
            (options, isOn) => !isOn ? options : options with
            {
                InitialPersistentStates = CreateFigure8States(),
                Settings = options.Settings with { Limits = new() { MaxAppendBytes = 1, MaxInflightAppends = 1 } },     // one entry each
            }),
        Number(
            "--heal", "Check in one of N states that the cluster recovers (0: in none).",
            (options, n) => options with { LivenessCheckInterval = n }),
        Switch(
            "--pre-votes", "Pre-vote messages can be delayed and lost like other messages (on).",
            (options, isOn) => options with { ModelPreVoteMessages = isOn }),
        Switch(
            "--refusals", "Leaders can refuse connections, each of which counts as one of --timeouts (off).",
            (options, isOn) => options with { ModelRefusedConnections = isOn }),
        Switch(
            "--idle", "Also deliver the replies that Raft ignores (off).",
            (options, isOn) => options with { DropIneffectiveReplies = !isOn }),
        Switch(
            "--symmetry", "Treat states that differ only in a permutation of the nodes as one (on).",
            (options, isOn) => options with { UseSymmetryReduction = isOn }),
        Number("--workers", "Number of threads (one for each core).", (options, n) => options with { Workers = n }));

    public static Seq<Cli.Option> Options => Settings.Map(setting => setting.Option);

    /// <returns>The options of the model checker, or a description of the errors.</returns>
    public static Either<string, CheckOptions> Read(Cli.ParseResult input)
    {
        var defaults = new CheckOptions { Bounds = new Bounds { Terms = 3, Timeouts = -1 } };
        var options = Settings.Fold(defaults, (earlier, setting) => setting.Apply(earlier, input));
        var bounds = options.Bounds;
        var timeouts = bounds.Timeouts < 0 ? Math.Max(1, bounds.Terms) : bounds.Timeouts;
        var complete = options with { Bounds = bounds with { Timeouts = timeouts } };
        return complete.GetProblems(GetOptionName) is { IsEmpty: false } problems ? string.Join("; ", problems) : complete;
    }

    /// <summary>Returns the command-line option for a property of the options or bounds: --in-flight for InFlight.</summary>
    private static string GetOptionName(string property) => property switch
    {
        nameof(CheckOptions.MembershipChanges) => "--remove",
        nameof(CheckOptions.InitialPersistentStates) => "--figure-8",
        nameof(CheckOptions.StartsBlank) => "--blank",
        nameof(CheckOptions.LivenessCheckInterval) => "--heal",
        _ => "-" + string.Concat(property.Select(letter => char.IsUpper(letter) ? $"-{char.ToLowerInvariant(letter)}" : $"{letter}")),
    };

    private static Setting Bound(string name, string description, Func<Bounds, int, Bounds> set) =>
        Number(name, description, (options, n) => options with { Bounds = set(options.Bounds, n) });

    private static Setting Number(string name, string description, Func<CheckOptions, int, CheckOptions> set) => CreateSetting(
        CommandOptions.Create($"{name} N", description, CommandOptions.ParseNumber<int>, $"a whole number, at most {int.MaxValue}"), set);

    private static Setting Switch(string name, string description, Func<CheckOptions, bool, CheckOptions> set) => CreateSetting(
        CommandOptions.Create($"{name} on|off", description, text => Some(text).Filter(value => value is "on" or "off"), "on or off"),
        (options, value) => set(options, value == "on"));

    private static Setting CreateSetting<T>(Cli.Option<T> option, Func<CheckOptions, T, CheckOptions> set) =>
        new(option, (options, input) => input.Find(option).Fold(options, set));

    private static CheckOptions AddVoter(CheckOptions options, NodeId node) =>
        AddChange(options with { NewMembers = NodeSet.Of(node).Except(options.Configuration.Members) }, new MembershipChange.Add(node));

    private static CheckOptions AddChange(CheckOptions options, MembershipChange change) => options with
    {
        MembershipChanges = options.MembershipChanges.Add(change),
        Bounds = options.Bounds with { MembershipChanges = options.Bounds.MembershipChanges + 1 },
    };

    private static ClusterConfiguration CreateConfiguration(int nodes) =>
        ClusterConfiguration.OfNodes(toSeq(Range(1, nodes)).Map(id => new NodeId((ulong)id)));

    /// <summary>Creates the states of (b) in Figure 8, for three nodes.</summary>
    private static Map<Ascending<NodeId>, NodeId, PersistentState> CreateFigure8States() => NodeMap.Of(
        (new NodeId(1), CreateState(3, None, 1, 2)),
        (new NodeId(2), CreateState(3, new NodeId(3), 1)),
        (new NodeId(3), CreateState(3, new NodeId(3), 1, 3)));

    private static PersistentState CreateState(ulong term, Option<NodeId> vote, params ulong[] entryTerms)
    {
        var emptyLog = RaftLog.FromSnapshot(Snapshot.CreateInitial(ClusterConfiguration.Of(1, 2, 3)));
        return new(new Term(term), vote, toSeq(entryTerms).Fold(emptyLog, (log, entryTerm) =>
            log.Append(Seq1(new LogEntry(new(new Term(entryTerm), log.LastIndex.Next), Payload.Noop.Instance)))));
    }

    /// <summary>An option of the command line, and how it changes the options of the model checker if it is given.</summary>
    private sealed record Setting(Cli.Option Option, Func<CheckOptions, Cli.ParseResult, CheckOptions> Apply);
}
