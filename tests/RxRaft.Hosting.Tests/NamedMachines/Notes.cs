namespace RxRaft.Hosting.NamedMachines;

/// <summary>Appends texts. Each <c>?</c> becomes <c>!</c> at 60 s, and level 2 turns the notes into capitals.</summary>
internal sealed class Notes(int maxLevel = 1) : PlainStateMachine<string, string, string>
{
    public static readonly RaftQuery<string, int> Length = new("length", notes => notes.Length);

    public override string Name => "notes";

    public override string InitialState => "";

    public override int MaxFeatureLevel => maxLevel;

    public override int GetFeatureLevel(string command) => command == "new" ? 2 : 1;

    public override string UpgradeState(string state, int featureLevel) => state.ToUpperInvariant();

    public override string ApplyRestore(string state, bool isClone, ApplyContext context) => state + ", restored";

    public override RaftTimer<string>? GetNextTimer(string state) => state.Contains('?') ? At(TimeSpan.FromSeconds(60), "due") : null;

    public override (string State, string Result) Apply(string state, string command, ApplyContext context) => command switch
    {
        "due" => (state.Replace('?', '!'), ""),
        "time" => ($"{context.ElapsedTime} {context.WallClock:O}", ""),
        _ => (state + command, state + command),
    };
}
