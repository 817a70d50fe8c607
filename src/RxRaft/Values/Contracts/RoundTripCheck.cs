using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the commands with which an old client could erase a member that it does not know. Thread-safe.</summary>
/// <remarks>
/// Such a client reads a record from the state, a result or an answer, skips the new member, and sends the record back. The node cannot
/// tell that from a new record. A new member of the command itself is no problem, because the client has created the command.
/// </remarks>
/// <param name="answers">The types that the queries return.</param>
internal sealed class RoundTripCheck(StateMachineContract contract, IEnumerable<Type> answers)
{
    private readonly System.Collections.Generic.HashSet<Type?> readableTypes =
    [
        contract.State.Declaration,
        .. contract.State.FindAllParts().Concat(contract.Results.FindAllParts()).Select(part => part.Type?.Declaration),
        .. answers.SelectMany(answer => DeclaredPart.FindAll(answer, "answer")).Select(part => part.Type),
    ];

    private readonly ConcurrentDictionary<(string Command, int ClientLevel), ContractPart[]> unknownMembers = new();

    /// <returns>A sentence with the remedy; null if the command erases nothing.</returns>
    public string? FindProblem(string command, int clientLevel, int activeLevel)
    {
        var members = unknownMembers.GetOrAdd((command, clientLevel), key => [.. FindUnknownMembers(key.Command, key.ClientLevel)]);
        if (System.Array.Find(members, member => member.ExistsAt(activeLevel)) is not { } erased) return null;

        return TextFormat.Invariant($"the command '{command}' would erase {erased.Source}, which exists from feature level ")
            + TextFormat.Invariant($"{erased.Levels.Added}. The client has MaxFeatureLevel {clientLevel}: upgrade it");
    }

    private IEnumerable<ContractPart> FindUnknownMembers(string command, int clientLevel) =>
        from part in contract.Commands.Find(command)!.Type!.FindAllParts(maxLevel: clientLevel)
        where part.Type is { Form: ContractForm.Object } record && readableTypes.Contains(record.Declaration)
        from member in part.Type!.Parts
        where member.IsMember && member.Levels.Added > clientLevel
        select member;
}
