using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>The stored names and types of a state machine's state, commands and results, at all feature levels. Thread-safe.</summary>
/// <remarks>The contract of a level never changes: see <see cref="FeatureLevelAttribute"/>.</remarks>
internal sealed class StateMachineContract
{
    private readonly ContractType root;
    private readonly Dictionary<string, CommandContract> byCommand;

    private StateMachineContract(ContractType state, ContractType commands, ContractType results)
    {
        (State, Commands, Results) = (state, commands, results);
        root = new(ContractForm.Object, "contract") { Parts = [new("state", state), new("commands", commands), new("results", results)] };
        byCommand = commands.Parts.ToDictionary(part => part.Name, part => new CommandContract(commands, part));
        var removals = AllParts.Where(part => part.Levels.Removed != FeatureLevelAttribute.Never).ToList();
        var firstDerivedTypes = AllParts.Select(part => part.Type?.FirstDerivedLevel ?? 1);
        MinClientLevel = removals.Where(part => part.IsMember).Select(part => part.Levels.Removed).Concat(firstDerivedTypes).Max();
        FirstValueRemoval = removals.Where(part => !part.IsMember).Select(part => part.Levels.Removed).Append(int.MaxValue).Min();
    }

    public ContractType State { get; }

    /// <summary>The union of all commands, with one part for each.</summary>
    public ContractType Commands { get; }

    /// <summary>The union of all results, with one part for each command.</summary>
    public ContractType Results { get; }

    public IEnumerable<ContractPart> AllParts => root.FindAllParts();

    /// <summary>The highest level that any attribute names.</summary>
    public int HighestLevel => root.HighestLevel;

    /// <summary>The highest level that removes a member, or gives a type its first derived type; 1 if none does.</summary>
    /// <remarks>An older client would miss the member, or read the derived type as its base type, and would get no error.</remarks>
    public int MinClientLevel { get; }

    /// <summary>The lowest level that removes a command, derived type or enum value; <see cref="int.MaxValue"/> if none does.</summary>
    public int FirstValueRemoval { get; }

    public static StateMachineContract Read<TState>(IStateMachine<TState> machine)
    {
        var state = ContractReader.Read(typeof(TState), (machine.StateSerializer as SystemTextJsonSerializer<TState>)?.Options);
        return new(state, ReadForCommands(machine.CommandSerializer), ReadForCommands(machine.ResultSerializer));

        ContractType ReadForCommands<T>(ISerializer<T> serializer)
        {
            var contents = (serializer as StoredNameSerializer<TState, T>)?.Contents.ToDictionary() ?? [];
            return new(ContractForm.Cases, "one of") { Parts = [.. machine.Commands.Kinds.Select(ReadPart)] };

            ContractPart ReadPart(CommandKind<TState> kind)
            {
                var content = contents.GetValueOrDefault(kind.Name);
                return new(kind.Name, ContractReader.Read(content?.Type ?? kind.Type, content?.JsonOptions))
                {
                    Source = kind.Type.Name,
                    Levels = ContractReader.GetLevels(kind.Type),
                };
            }
        }
    }

    public CommandContract GetCommand(string storedName) => byCommand[storedName];

    /// <summary>Returns the contract of a level, in the format of <see cref="ContractJson"/>.</summary>
    public string ToJson(int level) => ContractJson.Write(root, level);

    /// <summary>Returns a number that is the same for all programs with the same contract at a level.</summary>
    public ulong GetHash(int level) => root.GetHash(level);

    /// <summary>Returns the hash of only the state's contract at a level.</summary>
    public ulong GetStateHash(int level) => State.GetHash(level);

    /// <summary>Returns one sentence for each difference from a recorded contract, with its remedy; null if there is none.</summary>
    /// <param name="newLevel">The level that the remedies suggest; by default the next one.</param>
    /// <exception cref="System.Text.Json.JsonException">The text is not a contract.</exception>
    public string? DescribeDifferences(string recordedJson, int level, int? newLevel = null) =>
        new ContractComparison(level, newLevel ?? level + 1).Describe(ContractJson.Read(recordedJson), root);
}
