namespace RxRaft.Tests;

/// <summary>The <see cref="TextStateMachine"/> for whole nodes.</summary>
internal sealed class Texts : PlainStateMachine<string, string, string?>
{
    public static readonly Texts Instance = new();

    public override string InitialState => "";

    public override ISerializer<string> StateFormat => TextStateMachine.Instance;

    public override ISerializer<string> CommandFormat => TextStateMachine.Instance;

    public override ISerializer<string?> ResultFormat => TextStateMachine.Instance.ResultFormat;

    public override (string State, string? Result) Apply(string state, string command, ApplyContext context) =>
        TextStateMachine.Append(state, command);
}
