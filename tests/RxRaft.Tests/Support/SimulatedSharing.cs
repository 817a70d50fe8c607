using System.Collections.Generic;
using System.IO;

namespace RxRaft.Tests;

/// <summary>The files that other programs have open, and what Windows refuses meanwhile. Time passes only while the caller waits.</summary>
internal sealed class SimulatedSharing
{
    private readonly Dictionary<string, (FileShare Share, TimeSpan Until)> held = [];

    /// <summary>The total time that callers have waited for files.</summary>
    public TimeSpan Waited { get; private set; }

    /// <summary>Opens a file in another program, by default as <see cref="File.OpenRead"/> does, and without an end.</summary>
    public void Hold(string name, FileShare share = FileShare.Read, TimeSpan? duration = null) =>
        held[name] = (share, Waited + duration ?? TimeSpan.MaxValue);

    public void ReleaseAll() => held.Clear();

    public void Sleep(TimeSpan duration) => Waited += duration;

    /// <summary>Throws if another program does not share a file for this kind of access. A rename counts as a deletion.</summary>
    public void Demand(string name, FileShare access)
    {
        if (IsHeld(name) && !held[name].Share.HasFlag(access)) throw CreateViolation(name);
    }

    /// <summary>Throws if a file is open, however it is shared: then a rename cannot replace it.</summary>
    public void DemandClosed(string name)
    {
        if (IsHeld(name)) throw CreateViolation(name);
    }

    private bool IsHeld(string name) => held.TryGetValue(name, out var hold) && Waited < hold.Until;

    private static IOException CreateViolation(string name) => new($"{name} is used by another process", FileSharing.Violation);
}
