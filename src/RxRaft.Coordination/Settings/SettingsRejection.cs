namespace RxRaft.Coordination;

/// <summary>The report of a running process that has kept its values instead of taking a stored change. Immutable.</summary>
/// <remarks>The report has no error message, because the message may quote a secret. The log of the process has the exception.</remarks>
public sealed class SettingsRejection
{
    private readonly RejectionReport report;

    internal SettingsRejection(long revision, RejectionReport report) => (Revision, this.report) = (revision, report);

    /// <summary>The revision of the change, for <see cref="RaftSettings.UndoAsync"/>.</summary>
    public long Revision { get; }

    /// <summary>The name of the process. With TLS, the name from a remote client's certificate comes first.</summary>
    public string Process => report.Process;

    /// <summary>The type of the options that are invalid, and their name if they have one.</summary>
    public string Options => report.Options;

    /// <summary>The setting that most likely made the options invalid.</summary>
    public string Key => report.Key;

    /// <summary>Whether this change made the options invalid. If false, they are invalid without it too, so an undo cannot help.</summary>
    public bool IsCausedByChange => report.IsCausedByChange;

    /// <summary>Names the key, the options and the process, in English.</summary>
    public override string ToString() => $"'{Key}' is invalid for {Options} at {Process}";
}
