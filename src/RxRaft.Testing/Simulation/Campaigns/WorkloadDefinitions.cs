namespace RxRaft.Testing;

/// <summary>Predefined workloads.</summary>
internal static class WorkloadDefinitions
{
    private static readonly Seq<string> Keys = Seq("a", "b", "c");

    /// <summary>A key-value store with three keys: 40 % reads, 40 % appends, 10 % puts and 10 % compare-and-set.</summary>
    public static WorkloadDefinition<StringMap, KeyValueCommand, Option<string>> KeyValue { get; } =
        new(KeyValueStateMachine.Instance, GenerateCommand)
        {
            Model    = KeyValueModel.Instance,
            QueryFor = command => command is KeyValueCommand.Get(var key)
                ? Some<Func<StringMap, Option<string>>>(state => state.Find(key))
                : None,
            FinalCommands = [.. Keys.Map(key => new KeyValueCommand.Get(key))],
        };

    private static KeyValueCommand GenerateCommand(SeededRandom random, int number, StringMap state)
    {
        var key = Keys[random.NextInt(Keys.Count)];
        return random.NextInt(10) switch
        {
            < 4 => new KeyValueCommand.Get(key),
            < 8 => new KeyValueCommand.Append(key, TextFormat.Invariant($"{number} ")),
            8 => new KeyValueCommand.Put(key, TextFormat.Invariant($"{number} ")),
            _ => new KeyValueCommand.CompareAndSet(key, state.Find(key), TextFormat.Invariant($"{number} ")),
        };
    }
}
