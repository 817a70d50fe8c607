using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Reports all problems with the options when the host starts, before the node opens its storage.</summary>
internal sealed class RaftOptionsValidator(HostName host) : IValidateOptions<RaftOptions>
{
    public ValidateOptionsResult Validate(string? name, RaftOptions options) =>
        ResolvedRaftOptions.Resolve(options, host.Name).Match(
            _ => ValidateOptionsResult.Success,
            problems => ValidateOptionsResult.Fail(problems.ConcatStrict(GetHints(options)).Map(problem => $"Raft: {problem}")));

    private static Seq<string> GetHints(RaftOptions options) => SingleNode.MentionsCluster(options)
        ? []
        : Seq1("Only in the environment Development does a node start without these settings");
}
