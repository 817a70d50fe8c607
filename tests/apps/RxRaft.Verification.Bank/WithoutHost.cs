using System.Collections.Immutable;
using RxRaft.Recording;
using RxRaft.Storage;
using static RxRaft.Verification.Bank.Program;

namespace RxRaft.Verification.Bank;

/// <summary>A single node on disk: commands, a snapshot, a restart, and the states that must be refused.</summary>
internal static class WithoutHost
{
    public static async Task RunAsync(string folder)
    {
        foreach (var balance in new[] { 100, 200 })
        {
            using var storage = FileStorage.Open(Path.Combine(folder, "bank"), new("bank"), new(1));
            using var journal = Journal.Open(Path.Combine(folder, "journal"));
            await using var node = RaftNode.Start(CreateOptions(storage) with { Journal = journal }, new Bank());
            Require(await node.GetClient<Accounts>().ProposeAsync(new Deposit("ada", 100)) == balance, $"a balance of {balance}");
            await node.TakeSnapshotAsync();
        }
    }

    public static async Task CheckReflectionAsync(string folder)
    {
        await RestoreCollectionsAsync(folder);

        RequireRefusal(new Constant<Deposit>(new("ada", 1), options: null), "JsonSerializable(typeof(Deposit))");
        RequireRefusal(Keep(Forgetful.Create(1)), "amount");
        RequireRefusal(Keep(ImmutableSortedSet.Create<string>(StringComparer.InvariantCulture)), "culture");
        RequireRefusal(Keep(ImmutableHashSet.Create<string>(ReferenceEqualityComparer.Instance)), nameof(ReferenceEqualityComparer));
    }

    private static async Task RestoreCollectionsAsync(string folder)
    {
        for (var start = 0; start < 2; start++)
        {
            using var storage = FileStorage.Open(folder, new("mixture"), new(1));
            await using var node = RaftNode.Start(CreateOptions(storage) with { CheckDeterminism = true }, Keep(Mixture.Filled));
            var client = node.GetClient<Mixture>();
            await client.ProposeAsync(new Touch());
            var mixture = await client.ReadStateAsync();
            Require(ReferenceEquals(mixture, Mixture.Filled) == (start == 0), "the state of the snapshot after a restart");
            Require(mixture.IgnoringCase.ContainsKey("ADA"), "the comparer of a dictionary");
            Require(mixture.BehindInterface is ImmutableList<int> and [2], "the class behind an interface");
            Require(mixture.Map[3].Amount == 3 && mixture.Last.Case is Deposit("bob", 4), "the collections of LanguageExt");
            Require(mixture.Tuple == (5, "five"), "a tuple");
            await node.TakeSnapshotAsync();
        }
    }

    private static void RequireRefusal<T>(Constant<T> stateMachine, string cause)
    {
        var message = "it has started";
        try
        {
            RaftNode.Start(CreateOptions(new InMemoryStorage()), stateMachine);
        }
        catch (ArgumentException refusal)
        {
            message = refusal.Message;
        }

        Require(message.Contains(cause, StringComparison.Ordinal), $"a refusal that names {cause} ({message})");
    }

    private static Constant<T> Keep<T>(T state) => new(state, Contracts.Default.Options);

    private static RaftNodeOptions CreateOptions(IStorage storage)
    {
        var cluster = ClusterConfiguration.Of(1);
        var transport = new InMemoryNetwork(cluster).Connect(new(1));
        return new() { Id = new(1), InitialConfiguration = cluster, Transport = transport, Storage = storage };
    }
}
