using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace RxRaft;

/// <summary>Finds the results of a query that its <c>ChangedBy</c> names, and reports those that it has missed. Not thread-safe.</summary>
/// <param name="tables">Supplies the keys of a query without <c>ChangedBy</c>.</param>
internal sealed class DeclaredKeys<TState>(RaftQuery query, LiveQueryServices<TState> services, TableKeys? tables)
{
    private const int MaxNamedCommands = 3, FewCommands = 16;

    /// <summary>To find so many changed rows costs about as much as to run a query once.</summary>
    private const int RowsPerResult = 4;

    private readonly ChangeRule.OfCommands[] commandRules = [.. query.Rules.OfType<ChangeRule.OfCommands>()];
    private readonly ChangeRule.OfStates[] stateRules = [.. query.Rules.OfType<ChangeRule.OfStates>()];
    private readonly Dictionary<ChangeKey, LinkedList<LiveResult>> index = [];
    private readonly ReportLimit reports = new(maxReportsPerPeriod: 3, TimeSpan.FromMinutes(1));

    /// <returns>Null if any change of the state may change any result.</returns>
    public static DeclaredKeys<TState>? Create(RaftQuery query, LiveQueryServices<TState> services)
    {
        if (query.Rules is not []) return new(query, services, tables: null);

        return query.Function is { } function && TableTypes.MayContainTable(typeof(TState))
            ? new(query, services, new(StateMembers.FindRead(function)))
            : null;
    }

    public void Add(LiveResult result) => result.IndexEntries = System.Array.ConvertAll(
        result.Keys, key => (index.GetValueOrDefault(key) ?? (index[key] = [])).AddLast(result));

    public void Remove(LiveResult result)
    {
        tables?.Remove(result);
        RemoveKeys(result);
    }

    /// <summary>Call it before the query runs, and <see cref="OnEvaluated"/> afterwards on the same thread, also if it throws.</summary>
    public void OnEvaluating() => tables?.BeginReads();

    public void OnEvaluated(LiveResult result)
    {
        if (tables?.EndReads(result) is not { } keys || keys.AsSpan().SequenceEqual(result.Keys)) return;

        RemoveKeys(result);
        result.Keys = keys;
        Add(result);
    }

    /// <summary>Whether there are more commands than results. To run the query for all is then cheaper than to read each command.</summary>
    public bool HasTooManyCommands(AppliedState<TState> before, AppliedState<TState> after, int resultCount) =>
        commandRules is not [] && after.CommandCount - before.CommandCount > Math.Max(resultCount, FewCommands);

    /// <summary>Returns the results that may differ between two states of one epoch.</summary>
    /// <returns>Null if all may: the window no longer has the commands, or a declaration has thrown.</returns>
    public IReadOnlySet<LiveResult>? FindChanged(AppliedState<TState> before, AppliedState<TState> after, int resultCount)
    {
        try
        {
            if (tables is not null)
                return tables.FindChanged(before.State, after.State, FewCommands + RowsPerResult * resultCount, FindResults)?.ToHashSet();

            var keys = new System.Collections.Generic.HashSet<ChangeKey>();
            using (InvariantScope.Enter()) keys.UnionWith(stateRules.SelectMany(rule => rule.GetKeys(before.State, after.State)));
            var isComplete = commandRules is [] || TryVisitCommands(before, after, (position, applied) =>
            {
                var command = services.Feed.DecodeShared(position, applied.Bytes);
                using var culture = InvariantScope.Enter();
                foreach (var rule in commandRules) keys.UnionWith(rule.GetKeys(command, applied.Result));
            });
            return isComplete ? FindResults(keys).ToHashSet() : null;
        }
        catch (Exception failure)
        {
            var shown = services.ShowsData ? failure : FailureText.Redact(failure);
            Report(() => $"has thrown for {DescribeCommands(before, after)}: {CommandText.ToOneLine(shown.Message)}", shown);
            return null;
        }
    }

    /// <summary>Reports a result that has changed between two states, although no declaration has named it.</summary>
    public void ReportMissed(LiveResult result, AppliedState<TState> before, AppliedState<TState> after) => Report(() =>
        $"has missed that {DescribeCommands(before, after)} changes {Describe(result)}. "
        + (tables is null
            ? "Declare that change with a key that equals that of the argument, and let the query read only the state and its argument"
            : "Let the query read only the state and its argument, and only on its own thread"));

    /// <summary>Reports a result that has changed at some earlier time.</summary>
    public void ReportStale(LiveResult result) => Report(() =>
        $"has missed a change of {Describe(result)}, so its observers got it late. "
        + "To find the command, run a simulation, or set CheckDeterminism");

    private IEnumerable<LiveResult> FindResults(IEnumerable<ChangeKey> keys) =>
        keys.Distinct().SelectMany(key => index.GetValueOrDefault(key) ?? Enumerable.Empty<LiveResult>());

    private void RemoveKeys(LiveResult result)
    {
        foreach (var (key, entry) in Enumerable.Zip(result.Keys, result.IndexEntries))
        {
            if (entry.List!.Count == 1) index.Remove(key);
            entry.List.Remove(entry);
        }
    }

    private string Describe(LiveResult result) =>
        result.Argument.Bytes is [] ? "the result"
        : services.ShowsData ? $"the result for {CommandText.ToOneLine(Encoding.UTF8.GetString(result.Argument.Bytes))}"
        : "the result for one argument";

    private string Describe(ReadOnlyMemory<byte> command) =>
        services.ShowsData ? CommandText.FormatContent(services.CommandSerializer, command) : CommandText.GetName(command);

    private void Report(Func<string> describe, Exception? failure = null)
    {
        var source = tables is null ? "ChangedBy" : "The record of the reads";
        if (reports.Count(services.Timers.Now) is not null)
            services.ReportWrongKeys($"{source} of the query '{query.Name}' {describe()}", failure);
    }

    /// <remarks>On real threads, several commands may lie between the states. It names one of each type, undeclared types first.</remarks>
    private string DescribeCommands(AppliedState<TState> before, AppliedState<TState> after)
    {
        var commands = new List<ReadOnlyMemory<byte>>();
        if (!TryVisitCommands(before, after, (_, applied) => commands.Add(applied.Bytes)) || commands is []) return "a command";

        var examples = commands.GroupBy(FindType)
            .OrderBy(sameType => commandRules.Any(rule => rule.CommandType.IsAssignableFrom(sameType.Key)))
            .Take(MaxNamedCommands)
            .Select(sameType => $"{sameType.Key?.Name} {Describe(sameType.First())}");
        var text = string.Join(", ", examples);
        return commands.Count == 1 ? $"the command {text}" : $"one of {commands.Count} commands (such as {text})";
    }

    private Type? FindType(ReadOnlyMemory<byte> command)
    {
        try
        {
            return services.CommandSerializer.Deserialize(command)?.GetType();
        }
        catch (Exception)
        {
            return null;        // the message still has the stored name
        }
    }

    /// <returns>False if the window no longer has them all.</returns>
    private bool TryVisitCommands(
        AppliedState<TState> before, AppliedState<TState> after, Action<FeedPosition, AppliedCommand> visit)
    {
        for (var position = before.Entry; position.Index < after.Entry.Index;)
        {
            var page = services.Window.Read(position, upTo: after.Entry.Index);
            if (page.Reset is not null || page.Last == position) return false;

            for (var i = 0; i < page.Commands.Count; i++)
                visit(new(services.Feed.History, page.Last.Term, page.Commands[i].Index), page.Commands[i]);
            position = page.Last;
        }

        return true;
    }
}
