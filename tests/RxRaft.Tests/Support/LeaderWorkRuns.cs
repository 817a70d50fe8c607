using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The runs of a leader's work, in order: the term, and the token that is cancelled when the leadership is lost.</summary>
internal sealed class LeaderWorkRuns : List<(long Term, CancellationToken Lost)>
{
    /// <summary>Work that runs until it is cancelled.</summary>
    public Task RunUntilCancelled(WorkContext work, CancellationToken leadershipLost)
    {
        Add((work.FencingToken, leadershipLost));
        var cancelled = new TaskCompletionSource();
        leadershipLost.Register(cancelled.SetResult);
        return cancelled.Task;
    }
}
