using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Verification;

/// <summary>Parses the arguments of the model checker.</summary>
internal static class CheckArguments
{
    public const string HelpText = """
        Explores every state that a cluster can reach within bounds, and reports the first violated property.

          dotnet run -c Release --project tests/RxRaft.Verification -- check [options]

          --nodes N        number of voters, from 1 to 5 (default 3)
          --terms N        highest term in which a node can start an election (3)
          --entries N      maximum length of a log, including the no-op entries of leaders (2)
          --proposals N    commands that clients propose (1)
          --reads N        reads that clients request (0)
          --timeouts N     election timeouts that expire (as many as --terms)
          --heartbeats N   periodic heartbeats, in addition to the messages that leaders send immediately (0)
          --crashes N      crashes, between two steps or during a step (0)
          --duplicates N   messages that are delivered twice or sent again (0)
          --in-flight N    messages that can be in flight at the same time (4)
          --transfers N    leadership transfers that clients request (0)
          --remove N       a client requests at any moment to remove node N (none)
          --depth N        maximum number of steps (unbounded)
          --states N       stop at the end of a level after this many states (1000000000)
          --figure-8 B     start as in Figure 8 of the Raft paper: S1 led term 2 and S3 term 3, each with an entry at index 2;
                           on or off (off)
          --heal N         check in one of N states that the cluster recovers (0: in none)
          --pre-votes B    pre-vote messages can be delayed and lost like other messages: on or off (on)
          --refusals B     leaders can refuse connections, each of which counts as one of --timeouts: on or off (off)
          --idle B         also deliver the replies that Raft ignores: on or off (off)
          --symmetry B     treat states that differ only in a permutation of the nodes as one: on or off (on)
          --workers N      number of threads (one for each core)
          --help           show this text

        Prints the progress every ten seconds, and the shortest trace to a violation as a transcript and a Mermaid diagram.
        Exit codes: 0 no violation, 1 a violation, 2 invalid arguments.
        """;

    private static readonly Dictionary<string, Func<CheckOptions, int, CheckOptions>> Setters = new()
    {
        ["--nodes"]      = (options, n) => options with { Configuration = CreateConfiguration(n) },
        ["--terms"]      = Bound((bounds, n) => bounds with { Terms = n }),
        ["--entries"]    = Bound((bounds, n) => bounds with { Entries = n }),
        ["--proposals"]  = Bound((bounds, n) => bounds with { Proposals = n }),
        ["--reads"]      = Bound((bounds, n) => bounds with { Reads = n }),
        ["--timeouts"]   = Bound((bounds, n) => bounds with { Timeouts = n }),
        ["--heartbeats"] = Bound((bounds, n) => bounds with { Heartbeats = n }),
        ["--crashes"]    = Bound((bounds, n) => bounds with { Crashes = n }),
        ["--duplicates"] = Bound((bounds, n) => bounds with { Duplicates = n }),
        ["--in-flight"]  = Bound((bounds, n) => bounds with { InFlight = n }),
        ["--transfers"]  = Bound((bounds, n) => bounds with { Transfers = n }),
        ["--depth"]      = Bound((bounds, n) => bounds with { Depth = n }),
        ["--states"]     = Bound((bounds, n) => bounds with { States = n }),
        ["--remove"]     = (options, n) => options with
        {
            MembershipChanges = Seq1<MembershipChange>(new MembershipChange.Remove(new NodeId((ulong)n))),
            Bounds = options.Bounds with { MembershipChanges = 1 },
        },
        ["--heal"]       = (options, n) => options with { LivenessCheckInterval = n },
        ["--workers"]    = (options, n) => options with { Workers = n },
        ["--symmetry"]   = (options, n) => options with { UseSymmetryReduction = n == 1 },
        ["--idle"]       = (options, n) => options with { DropIneffectiveReplies = n == 0 },
        ["--figure-8"]   = (options, n) => n == 0 ? options : options with
        {
            InitialPersistentStates = CreateFigure8States(),
            Settings = options.Settings with { Limits = new() { MaxAppendBytes = 1, MaxInflightAppends = 1 } },     // one entry each
        },
        ["--pre-votes"]  = (options, n) => options with { ModelPreVoteMessages = n == 1 },
        ["--refusals"]   = (options, n) => options with { ModelRefusedConnections = n == 1 },
    };

    /// <summary>The names of all options.</summary>
    public static IEnumerable<string> OptionNames => Setters.Keys;

    /// <returns>The options of the model checker, or a description of the errors.</returns>
    public static Either<string, CheckOptions> Parse(IReadOnlyList<string> args)
    {
        var options = new CheckOptions { Bounds = new Bounds { Terms = 3, Timeouts = -1 } };
        for (var i = 0; i < args.Count; i += 2)
        {
            var name = args[i];
            if (!Setters.TryGetValue(name, out var set)) return $"unknown option '{name}': see --help";
            if (i + 1 == args.Count) return $"{name} needs a value";

            var text = args[i + 1];
            if (name is "--symmetry" or "--pre-votes" or "--idle" or "--figure-8" or "--refusals")
            {
                if (text is not ("on" or "off")) return $"{name} is {text}: it must be on or off";
                options = set(options, text == "on" ? 1 : 0);
            }
            else if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) || value > int.MaxValue)
                return $"{name} is {text}: it must be a whole number, at most {int.MaxValue}";
            else if (name == "--nodes" && value is < 1 or > 5) return $"--nodes is {value}: it must be from 1 to 5";
            else options = set(options, (int)value);
        }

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
        nameof(CheckOptions.LivenessCheckInterval) => "--heal",
        _ => "-" + string.Concat(property.Select(letter => char.IsUpper(letter) ? $"-{char.ToLowerInvariant(letter)}" : $"{letter}")),
    };

    private static Func<CheckOptions, int, CheckOptions> Bound(Func<Bounds, int, Bounds> set) =>
        (options, n) => options with { Bounds = set(options.Bounds, n) };

    private static ClusterConfiguration CreateConfiguration(int nodes) =>
        ClusterConfiguration.OfNodes(toSeq(Range(1, nodes)).Map(id => new NodeId((ulong)id)));

    /// <summary>Creates the states of (b) in Figure 8, for three nodes.</summary>
    private static Map<NodeId, PersistentState> CreateFigure8States() => Map(
        (new NodeId(1), CreateState(3, None, 1, 2)),
        (new NodeId(2), CreateState(3, new NodeId(3), 1)),
        (new NodeId(3), CreateState(3, new NodeId(3), 1, 3)));

    private static PersistentState CreateState(ulong term, Option<NodeId> vote, params ulong[] entryTerms)
    {
        var emptyLog = RaftLog.FromSnapshot(Snapshot.CreateInitial(ClusterConfiguration.Of(1, 2, 3)));
        return new(new Term(term), vote, toSeq(entryTerms).Fold(emptyLog, (log, entryTerm) =>
            log.Append(Seq1(new LogEntry(new(new Term(entryTerm), log.LastIndex.Next), Payload.Noop.Instance)))));
    }
}
