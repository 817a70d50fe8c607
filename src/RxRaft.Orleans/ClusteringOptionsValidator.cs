using Microsoft.Extensions.Options;

namespace RxRaft.Orleans;

/// <summary>Checks what Orleans needs beyond the options of any cluster.</summary>
/// <param name="orleans">The version of Orleans that is loaded.</param>
internal sealed class ClusteringOptionsValidator(ClusterAccess access, Version orleans) : IValidateOptions<RaftClusteringOptions>
{
    public ValidateOptionsResult Validate(string? name, RaftClusteringOptions options) =>
        FindProblems(options).Select(problem => $"RxRaft for Orleans: {problem}").ToList() is { Count: > 0 } problems
            ? ValidateOptionsResult.Fail(problems)
            : ValidateOptionsResult.Success;

    private IEnumerable<string> FindProblems(RaftClusteringOptions options)
    {
        if (orleans is not { Major: 10, Minor: >= 4 })
            yield return $"Orleans {orleans.ToString(3)} is not supported: use 10.4 or a later 10.x for all Microsoft.Orleans packages";
        if (access.RequestTimeout == Timeout.InfiniteTimeSpan)
            yield return "RequestTimeout has no limit, so one call could stop the heartbeat of a silo for good: set one, such as 00:00:10";
        if (options.StartTimeout <= TimeSpan.Zero || options.StartTimeout > TimeSpan.FromDays(1))
            yield return $"StartTimeout is {options.StartTimeout}: set it above 0 and to at most a day";
        if (options.MaxGrainStateBytes < 1) yield return $"MaxGrainStateBytes is {options.MaxGrainStateBytes}: set it to at least 1";

        // A remote client does not know the limit of the nodes. They reject a command that is too large.
        if (access.Node?.Protocol.Limits.MaxCommandBytes / 2 is { } maxStateBytes && options.MaxGrainStateBytes > maxStateBytes)
            yield return $"MaxGrainStateBytes is {options.MaxGrainStateBytes}: set it from 1 to {maxStateBytes}, "
                + "which is half of Limits:MaxCommandBytes";
    }
}
