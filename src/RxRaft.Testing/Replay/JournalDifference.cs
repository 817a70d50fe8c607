namespace RxRaft.Testing;

/// <summary>The first step of a journal in which two versions of the algorithm differ, for the same state and input.</summary>
/// <param name="Number">The number of the step, counted from the start of the node.</param>
/// <param name="File">The path of the journal file.</param>
/// <param name="Offset">The offset of the record in the file, in bytes.</param>
/// <param name="StateBefore">The state before the step.</param>
/// <param name="Input">The input of the step.</param>
/// <param name="Fields">
/// The differences: fields of the state, and <c>Effects</c>, <c>Reasons</c> or <c>Halted</c>.
/// </param>
[Experimental("RXRAFT001")]
public sealed record JournalDifference(
    ulong Number, string File, long Offset, NodeState StateBefore, Input Input, Seq<FieldDifference> Fields)
{
    /// <summary>Returns the step with its location and input, and each difference in a line of its own.</summary>
    public override string ToString() => string.Join(
        Environment.NewLine,
        $"step {Number} differs, byte {Offset} of {File}: {ReplayTranscript.Describe(StateBefore.Self, Input)}"
            .Cons(Fields.Map(field => $"  {field}")));
}
