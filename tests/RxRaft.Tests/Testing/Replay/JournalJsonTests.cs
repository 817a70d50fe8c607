using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.Tests;

/// <summary>The state of a node can be written to a journal and read again, also by a native program.</summary>
public sealed class JournalJsonTests
{
    private static readonly JsonSerializerOptions NativeOptions = JournalJson.CreateOptions(JournalContracts.Default);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Every_state_of_a_run_with_random_faults_is_read_as_it_was_written()
    {
        var states = new List<NodeState>();
        for (var seed = 1UL; seed <= 3; seed++)
            Campaign.RunWithFaults((state, input) =>
            {
                var step = Raft.Step(state, input);
                if (states.Count < 20_000) states.Add(step.State);
                return step;
            }, seed).Dispose();

        Assert.All(states, state =>
        {
            var (json, entries) = (JournalJson.Write(state), state.Log.EntriesAfter(state.Log.Base.Index));
            var decoded = JournalJson.Read<NodeState>(json);
            decoded = decoded with { Log = JournalJson.WithEntries(decoded.Log, entries) };
            Assert.Equal(state, decoded);
            Assert.True(json.SequenceEqual(JournalJson.Write(decoded)));
            Assert.True(json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(state, NativeOptions)), "a native program writes the same");
            Assert.Equal((state.Log.ConfigurationIndex, state.Log.Size), (decoded.Log.ConfigurationIndex, decoded.Log.Size));
        });
        foreach (var role in typeof(Role).GetNestedTypes()) Assert.Contains(states, state => state.Role.GetType() == role);
    }

    [Theory]
    [InlineData(typeof(NodeState))]
    [InlineData(typeof(Input))]
    [InlineData(typeof(JournalJson.LogStart))]
    public void Native_program_has_a_contract_for_every_stored_property(Type root)
    {
        var (seen, waiting) = (new System.Collections.Generic.HashSet<Type>(), new Queue<Type>([root]));
        while (waiting.TryDequeue(out var type))
        {
            if (!seen.Add(type)) continue;

            var contract = NativeOptions.GetTypeInfo(type);
            var stored = type.GetProperties().Where(property => property.CanWrite && !property.GetMethod!.IsStatic);
            if (contract.Kind == JsonTypeInfoKind.Object)
                Assert.All(stored, property => Assert.Contains(contract.Properties, written => written.Name == property.Name));

            var cases = contract.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [];
            var items = type.Namespace == nameof(LanguageExt) ? LanguageExtConverters.GetItemTypes(type) : [];
            var parts = contract.Properties.Select(property => property.PropertyType).Concat(cases).Concat(items);
            foreach (var part in parts.Append(contract.ElementType).OfType<Type>()) waiting.Enqueue(part);
        }

        Assert.Contains(typeof(LogIndex), seen);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("s4:7000")]
    public void Field_that_may_be_null_is_read_as_it_was_written(string? address)
    {
        MembershipChange change = new MembershipChange.Add(new(4)) { Address = address };

        Assert.Equal(change, JournalJson.Read<MembershipChange>(JournalJson.Write(change)));
    }

    [Fact]
    public void Limits_that_only_simulations_set_are_read_as_they_were_written()
    {
        var options = ProtocolOptions.Paper with { Limits = new() { MaxInflightAppends = 3 }, Snapshots = new() { ExpansionFactor = 0.5 } };

        Assert.Equal(options, JournalJson.Read<ProtocolOptions>(JournalJson.Write(options)));
    }

    [Theory]
    [InlineData("MinElectionTimeout")]
    [InlineData("Limits")]
    public void Missing_field_is_an_error_that_names_it(string field)
    {
        var json = JsonNode.Parse(JournalJson.Write(ProtocolOptions.Paper))!.AsObject();
        Assert.True(json.Remove(field));

        var failure = Assert.Throws<InvalidDataException>(
            () => JournalJson.Read<ProtocolOptions>(JsonSerializer.SerializeToUtf8Bytes(json)));

        Assert.Matches($"^a ProtocolOptions cannot be decoded: .*'{field}'", failure.Message);
    }
}
