using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>What happens to a <see cref="JobState"/>.</summary>
internal closed record JobInput
{
    public sealed record Tick : JobInput;

    /// <summary>The owner has no attempt running, and asks for one.</summary>
    /// <param name="Holder">Identifies its process.</param>
    /// <param name="Token">The fencing token for an attempt.</param>
    /// <param name="Calendar">Null if it only asks for the position.</param>
    public sealed record Ready(Guid Holder, string Process, long Token, JobDefinition Definition, JobCalendar? Calendar) : JobInput;

    /// <summary>A process reports the end of its attempt. It may have lost the job by now.</summary>
    /// <param name="IsUnhealthy">Whether the job is being taken from its owner because of the health check.</param>
    public sealed record Ended(Guid Holder, AttemptReport Report, bool IsUnhealthy = false) : JobInput;

    /// <summary>The owner has released the job, has a new lease, or has let its lease expire. Only the last may be a crash.</summary>
    public sealed record OwnerLost(bool HasCrashed) : JobInput;

    /// <summary>A process whose lease has expired reports again.</summary>
    public sealed record Returned(Guid Holder) : JobInput;

    public sealed record Requested(JobAction Action, string Author) : JobInput;

    /// <param name="YieldsToLater">Whether an open occurrence is given up if a later one is due. From library level 2.</param>
    public sealed record Restored(bool IsClone, bool YieldsToLater = false) : JobInput;
}

/// <summary>What an operator can do with a job that exists.</summary>
[JsonDerivedType(typeof(Run), "run"), JsonDerivedType(typeof(Skip), "skip")]
[JsonDerivedType(typeof(Pause), "pause"), JsonDerivedType(typeof(Resume), "resume")]
internal closed record JobAction
{
    public sealed record Run : JobAction;

    public sealed record Pause : JobAction;

    public sealed record Resume : JobAction;

    /// <param name="Occurrence">Compared in whole seconds, as it is shown.</param>
    /// <param name="Before">The calendar just before it, because the cursor stands still in a pause; null if there is none.</param>
    public sealed record Skip(DateTimeOffset Occurrence, JobCalendar? Before = null) : JobAction;
}

/// <summary>What a <see cref="JobState"/> has decided, besides its own change.</summary>
internal closed record JobEffect
{
    /// <summary>The history has a new record. If a command of a process has caused it, that process gets it in the answer.</summary>
    public sealed record Recorded(JobRecord Record) : JobEffect;

    /// <summary>Gives the job to the next process, if there is one.</summary>
    public sealed record Move : JobEffect;

    /// <summary>Takes the job from its owner, which cancels the attempt.</summary>
    public sealed record Cancel : JobEffect;

    /// <summary>Makes the lease of the owner expire unless it sees this step. A node whose <c>Apply</c> has stopped still renews.</summary>
    public sealed record CheckOwner : JobEffect;

    /// <param name="Problem">Continues a sentence that begins with the name of the job.</param>
    public sealed record Refuse(string Problem) : JobEffect;
}

/// <param name="Token">That of the attempt.</param>
/// <param name="Error">The type of the exception; empty unless it has failed.</param>
internal sealed record AttemptReport(long Token, AttemptOutcome Outcome, TimeSpan Duration, string Error = "");

/// <summary>How an attempt has ended. The names are stored.</summary>
internal enum AttemptOutcome { Completed = 0, Failed = 1, Interrupted = 2 }
