using System.Collections.Generic;
using LanguageExt;
using RxRaft.Protocol;
using RxRaft.Testing;
using static LanguageExt.Prelude;
using StringMap = LanguageExt.Map<LanguageExt.ClassInstances.OrdStringOrdinal, string, string>;

namespace RxRaft.TestSupport;

/// <summary>Predefined workloads.</summary>
internal static class Workloads
{
    private static readonly Seq<string> Keys = Seq("a", "b", "c");

    /// <summary>A key-value store with three keys: 40 % reads, 40 % appends, 10 % puts and 10 % compare-and-set.</summary>
    public static Workload<StringMap> KeyValue { get; } =
        new(KeyValueStateMachine.Instance, GenerateCommand)
        {
            Model    = new KeyValueWorkloadModel(),
            QueryFor = command => command is KeyValueCommand.Get(var key) ? state => state.Find(key) : null,
            FinalCommands = [.. Keys.Map(key => new KeyValueCommand.Get(key))],
            ToleratesTinyCommandLimit = true,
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

    private sealed class KeyValueWorkloadModel : IWorkloadModel<StringMap>
    {
        public StringMap InitialState => KeyValueModel.Instance.InitialState;

        public IEqualityComparer<StringMap> StateComparer => KeyValueModel.Instance.StateComparer;

        public (StringMap State, object? Result) Apply(StringMap state, ICommand<StringMap> command) =>
            KeyValueModel.Instance.Apply(state, (KeyValueCommand)command);

        public string GetPartitionKey(ICommand<StringMap> command) => ((KeyValueCommand)command).Key;
    }
}
