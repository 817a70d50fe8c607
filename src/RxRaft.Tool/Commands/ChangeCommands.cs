using System.CommandLine;
using System.Diagnostics;
using System.Net.Http;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The commands that change a running cluster. Their JSON is the status after the change.</summary>
internal static class ChangeCommands
{
    private const double MaxSilenceSeconds = 10;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    public static Command CreateAdd()
    {
        var node = CreateNodeArgument();
        var address = CreateAddressArgument();
        var learner = new Option<bool>("--learner") { Description = "The node receives the log, but does not vote." };
        return new Command("add", "Add a running node, and wait until it has caught up.") { node, address, learner }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                var id = ParseId(input.GetRequiredValue(node));
                var body = new { Address = input.GetValue(address), IsVoter = !input.GetValue(learner) };
                var status = await AddAsync(client, id, body, output, cancellationToken);
                output.Print(status, [$"{id} is a {(body.IsVoter ? "voter" : "learner")}.", .. StatusText.FormatMembers(status)]);
            });
    }

    public static Command CreateRemove()
    {
        var node = CreateNodeArgument();
        return new Command("remove", "Remove a member, whether it is running or not.") { node }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                var id = ParseId(input.GetRequiredValue(node));
                var status = await RemoveAsync(client, id, output, cancellationToken);
                output.Print(status, [$"{id} is removed.", .. StatusText.FormatMembers(status)]);
            });
    }

    public static Command CreateReplace()
    {
        var node = CreateNodeArgument();
        var address = CreateAddressArgument();
        var with = new Option<string>("--with") { HelpName = "node", Description = "The id of the new node, if it differs." };
        return new Command("replace", "Replace a voter by a running node with an empty directory. Can be repeated.") { node, address, with }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                var old = ParseId(input.GetRequiredValue(node));
                var id = input.GetValue(with) is { } other ? ParseId(other) : old;
                var (status, result) = await ReplaceAsync(client, old, id, input.GetValue(address), output, cancellationToken);
                output.Print(status, [result, .. StatusText.FormatMembers(status)]);
            });
    }

    public static Command CreateTransfer()
    {
        var node = new Argument<string?>("node") { Description = "The voter. Default: the best one.", Arity = ArgumentArity.ZeroOrOne };
        return new Command("transfer", "Make another voter the leader.") { node }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                var body = input.GetValue(node) is { } target ? new { Id = ParseId(target).Value } : null;
                var change = client.ChangeAsync(HttpMethod.Put, "leader", body, cancellationToken);
                var status = await ShowWaitAsync(change, "Transferring", output);
                if (body is not null && status.Leader is { } leader && leader != body.Id)
                    output.Warn($"S{body.Id} has not kept the leadership. A node that cannot serve hands over: see rxraft status");
                output.Print(status, $"{StatusText.DescribeLeader(status)}.");
            });
    }

    public static Command CreateConfirm() =>
        new Command("confirm", "Let a restored or recovered cluster serve before a majority of its Peers has joined.")
            .WithChange(async (_, client, output, cancellationToken) =>
            {
                var change = client.ChangeAsync(HttpMethod.Put, "confirmation", body: null, cancellationToken);
                var status = await ShowWaitAsync(change, "Confirming", output);
                output.Print(status, [$"The cluster {status.Cluster} is confirmed, and serves.", .. StatusText.FormatMembers(status)]);
            });

    public static Command CreateFinishUpgrade() =>
        new Command("finish-upgrade", "Activate the held levels and state machines. The previous release cannot run after that.")
            .WithChange(async (_, client, output, cancellationToken) =>
            {
                var change = client.ChangeAsync(HttpMethod.Put, "upgrade", body: null, cancellationToken);
                var status = await ShowWaitAsync(change, "Upgrading", output);
                if (StatusText.DescribeMixedReleases(status) is { } releases)
                    throw new ToolException(ExitCode.Refused, $"The upgrade is not finished: {releases}");

                output.Print(status, ["All levels and state machines of this release are active.", .. StatusText.Format(status)]);
            });

    public static Command CreateStartOutbox() =>
        new Command("start-outbox", "Start the outbox of a cluster that was restored under another name.")
            .WithChange(async (_, client, output, cancellationToken) =>
            {
                var change = client.ChangeAsync(HttpMethod.Put, "outbox", body: null, cancellationToken);
                var status = await ShowWaitAsync(change, "Starting the outbox", output);
                output.Print(status, $"The outbox of {status.Cluster} is started.");
            });

    public static Command CreateAdmit()
    {
        var seconds = new Argument<int>("seconds") { Description = "The duration, at most 3600. 0 restores the limit." };
        seconds.DefaultValueFactory = _ => 300;
        return new Command("admit", "Accept all commands for a while although the state is full, to remove data.") { seconds }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                var duration = input.GetValue(seconds);
                var change = client.ChangeAsync(HttpMethod.Put, $"admission/{duration}", body: null, cancellationToken);
                var status = await ShowWaitAsync(change, "Waiting for the leader", output);
                output.Print(status, duration == 0
                    ? "The limit of the state applies again."
                    : $"All commands are admitted for {duration} s, unless the state grows by 1/16 of its limit or the leader changes.");
            });
    }

    public static Command CreateBootstrap()
    {
        var before = new Option<ulong?>("--before")
        {
            HelpName = "unix-time",
            Description = "For an installer: wait for all nodes, accept an existing cluster, and create none after this time.",
            CustomParser = ParseNumber,
        };
        return new Command("bootstrap", "Create an EMPTY cluster of blank nodes, without the listed ones that do not answer.") { before }
            .WithChange(async (input, client, output, cancellationToken) =>
            {
                if (input.GetValue(before) is { } end && await FindInstalledAsync(client, end, output, cancellationToken) is { } existing)
                {
                    output.Print(existing, $"The cluster {existing.Cluster} exists already. Nothing was changed.");
                    return;
                }

                var change = client.ChangeAsync(HttpMethod.Put, "bootstrap", body: null, cancellationToken);
                var status = await ShowWaitAsync(change, "Waiting for missing nodes", output);
                output.Print(status, [$"Created the empty cluster {status.Cluster}.", .. StatusText.FormatMembers(status)]);
            });
    }

    /// <summary>Shows how long a change has been running, until it ends.</summary>
    public static async Task<T> ShowWaitAsync<T>(Task<T> change, string work, Output output)
    {
        var elapsed = Stopwatch.StartNew();
        while (await IsRunningAsync(change)) output.ShowProgress($"{work} for {elapsed.Elapsed.TotalSeconds:0} s");
        return await change;
    }

    /// <summary>Returns the status of the cluster if it exists, and null if an installer may create it now.</summary>
    /// <param name="end">In seconds since 1970. An installer's job can run again much later, when blank nodes mean lost data.</param>
    private static async Task<ClusterStatus?> FindInstalledAsync(
        ClusterClient client, ulong end, Output output, CancellationToken cancellationToken)
    {
        string? reported = null;
        while (true)
        {
            var answers = await client.AskAllAsync(cancellationToken);
            if (answers.OfMember is { } existing) return existing;

            var isLate = (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds() >= end;
            if (answers.FirstFailure is not { } failure)
                return !isLate ? null : throw new ToolException(ExitCode.Refused, "No node has any data, and the time of --before has "
                    + "passed. If the data was lost, restore a backup. To create an empty cluster, leave that option out");
            if (isLate || failure.Code != ExitCode.Unavailable) throw failure;

            if (failure.Message != reported) output.Warn($"Waiting for all nodes: {failure.Message}");
            reported = failure.Message;
            await Task.Delay(ProgressInterval, cancellationToken);
        }
    }

    private static Argument<string> CreateNodeArgument() => new("node") { Description = "The id of the node, such as 4." };

    private static Argument<string?> CreateAddressArgument() => new("address")
    {
        Description = "The Raft address of the new node as host:port, unless the cluster knows it.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static Command WithChange(this Command command, Func<ParseResult, ClusterClient, Output, CancellationToken, Task> change) =>
        command.WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            using var client = input.Connect();
            await change(input, client, output, cancellationToken);
            return ExitCode.Success;
        });

    /// <summary>Asks for the status until it has the member's report, or the member is silent. A busy node can miss one request.</summary>
    private static async Task<(ClusterStatus Status, MemberStatus? Member)> WaitForReportAsync(
        ClusterClient client, NodeId id, CancellationToken cancellationToken)
    {
        var elapsed = Stopwatch.StartNew();
        while (true)
        {
            var status = (await client.AskAllAsync(cancellationToken)).Best;
            var member = status.Members.FirstOrDefault(candidate => candidate.Id == id.Value);
            var isBusy = member is { IsVoter: true, Node: null, LastContactSeconds: <= MaxSilenceSeconds };
            if (!isBusy || elapsed.Elapsed > client.MaxWait) return (status, member);

            await Task.Delay(ProgressInterval / 4, cancellationToken);
        }
    }

    /// <summary>Decides by the status alone which steps are left, so that it continues after an interruption at any point.</summary>
    private static async Task<(ClusterStatus Status, string Result)> ReplaceAsync(
        ClusterClient client, NodeId old, NodeId id, string? address, Output output, CancellationToken cancellationToken)
    {
        var (status, member) = await WaitForReportAsync(client, old, cancellationToken);
        var body = new { Address = address };
        if (id != old)
        {
            // A voter that works stays until the new one has caught up. Any other would only raise the quorum.
            if (member is not { IsAvailable: true }) await RemoveAsync(client, old, output, cancellationToken);
            await AddAsync(client, id, body, output, cancellationToken);
            return (await RemoveAsync(client, old, output, cancellationToken), $"{id} is a voter, and {old} is removed.");
        }

        if (member is { IsVoter: true, Node.CanVote: true })
            return (status, $"{id} is a voter with its data, so nothing was done. To replace its data, start it with an empty directory.");
        if (member is { IsVoter: true, Node: null } && (address ?? member.Address) == member.Address)
            throw new ToolException(ExitCode.Refused,
                $"{id} does not answer at {member.Address}: start it with an empty directory first, or give its new address");

        // Repeating a removal does no harm, and an id that has never been a member is refused. A learner keeps what it has received.
        if (member is not { IsVoter: false }) await RemoveAsync(client, id, output, cancellationToken);
        return (await AddAsync(client, id, body, output, cancellationToken), $"{id} is replaced, and is a voter again.");
    }

    private static Task<ClusterStatus> RemoveAsync(ClusterClient client, NodeId id, Output output, CancellationToken cancellationToken)
    {
        var change = client.ChangeAsync(HttpMethod.Delete, $"members/{id.Value}", body: null, cancellationToken);
        return ShowWaitAsync(change, $"Removing {id}", output);
    }

    /// <summary>Repeats the request while the node catches up. The leader limits each attempt, so that other changes can start.</summary>
    private static async Task<ClusterStatus> AddAsync(
        ClusterClient client, NodeId id, object body, Output output, CancellationToken cancellationToken)
    {
        var elapsed = Stopwatch.StartNew();
        while (true)
        {
            var change = client.ChangeAsync(HttpMethod.Put, $"members/{id.Value}", body, cancellationToken);
            while (await IsRunningAsync(change))
            {
                var member = await FindMemberAsync(client, id, cancellationToken);
                output.ShowProgress($"Adding {id} for {elapsed.Elapsed.TotalSeconds:0} s: "
                    + (member is { Node: not null, Lag: { } lag } ? $"it is {lag} entries behind" : "it does not answer"));
            }

            try
            {
                return await change;
            }
            catch (ToolException failure) when (failure.Cause is RejectionCause.NotCaughtUp)
            {
                // A missing report alone proves little: the request for it may wait behind the chunks of a snapshot.
                var member = await FindMemberAsync(client, id, cancellationToken);
                if (member is { Node: null, LastContactSeconds: null or > MaxSilenceSeconds })
                    throw new ToolException(ExitCode.Refused, $"{id} does not answer at {member.Address}, and remains a learner: "
                        + "start it with an empty directory and add it again, or remove it");
                if (elapsed.Elapsed > client.MaxWait || member is null || member.Node?.Alarms.Any(MayStopCatchUp) == true) throw;
            }
        }
    }

    private static bool MayStopCatchUp(string alarm) => alarm is not (nameof(AlarmKind.StateNearlyFull) or nameof(AlarmKind.StateFull));

    private static async Task<MemberStatus?> FindMemberAsync(ClusterClient client, NodeId id, CancellationToken cancellationToken)
    {
        try
        {
            return (await client.AskAllAsync(cancellationToken)).Best.Members.FirstOrDefault(member => member.Id == id.Value);
        }
        catch (ToolException)
        {
            return null;        // only the change itself says how the command ends
        }
    }

    private static async Task<bool> IsRunningAsync(Task work)
    {
        await work.WaitAsync(ProgressInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !work.IsCompleted;
    }
}
