using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft.Client;

/// <summary>No value changes between a remote client and a node, and a client neither invents nor erases a member.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RemoteValueTests : IAsyncDisposable
{
    private static readonly NodeId S1 = new(1);

    private static readonly Dictionary<string, int> Headers = new(StringComparer.OrdinalIgnoreCase) { ["Tenant"] = 1 };

    private readonly ServingCluster cluster;
    private bool holdsUpgrades;

    public RemoteValueTests() => cluster = new(1) { ConfigureNode = settings => settings with { HoldUpgrades = holdsUpgrades } };

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Command_result_argument_and_answer_keep_their_comparers()
    {
        cluster.Start(S1, new Current.Crm());
        var client = cluster.ConnectTo(new Current.Crm());

        Assert.Equal(1, (await client.ProposeAsync(new Current.Echo(Headers)))["tenant"]);
        Assert.Equal(1, (await client.ReadAsync(Current.Crm.Mirror.For(Headers)))["tenant"]);
        Assert.Equal(1, (await client.Observe(Current.Crm.Mirror.For(Headers)).FirstAsync().ToTask())["tenant"]);
    }

    [Fact]
    public async Task Command_is_plain_at_library_level_1()
    {
        holdsUpgrades = true;
        cluster.Start(S1, new Current.Crm());

        var result = await cluster.ConnectTo(new Current.Crm()).ProposeAsync(new Current.Echo(Headers));

        Assert.Equal((true, false), (result.ContainsKey("Tenant"), result.ContainsKey("tenant")));
    }

    [Fact]
    public async Task Client_in_another_language_gets_plain_results_and_answers()
    {
        cluster.Start(S1, new Current.Crm());
        await using var client = await RawClient.Connect(cluster);
        var exact = ByteString.CopyFromUtf8("""["Dictionary OrdinalIgnoreCase",{"a":1}]""" + '\t');
        var command = new Command { Session = await client.OpenSession(), Sequence = 1, FirstUnanswered = 1 };
        command.Command_ = ByteString.CopyFromUtf8("""{"echo":{"Headers":["Dictionary OrdinalIgnoreCase",{"a":1}]}""" + "\t}");

        var result = await client.Send(new() { Command = command });
        var read = await client.Send(new() { Read = new() { Name = "mirror", Argument = exact } });
        var observed = await client.Send(new() { Observe = new() { Name = "mirror", Argument = exact } });

        Assert.Equal(
            ["""{"echo":{"a":1}}""", """{"a":1}""", """{"a":1}"""],
            new[] { result, read, observed }.Select(reply => reply.Value.Value_.ToStringUtf8()));
    }

    [Fact]
    public async Task Renamed_member_of_an_answer_is_an_error_and_not_false()
    {
        cluster.Start(S1, new Current.Crm());

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => cluster.ConnectTo(new Old.Crm()).ReadAsync(Old.Crm.Status));

        Assert.Equal(RejectionCause.QueryFailed, failure.Cause);
        Assert.Contains("'IsBlocked'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_of_another_state_machine_reads_no_zeros()
    {
        cluster.Start(S1, new Current.Crm());

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => cluster.ConnectTo(new Other.Counter()).ReadStateAsync());

        Assert.Contains("'Count'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_client_cannot_send_back_a_record_that_has_a_new_member()
    {
        cluster.Start(S1, new Current.Crm());
        var (current, old) = (cluster.ConnectTo(new Current.Crm()), cluster.ConnectTo(new Old.Crm()));
        await current.ProposeAsync(new Current.Save(new("Ada", Phone: "555")));
        var customer = (await old.ReadStateAsync()).Customer;

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => old.ProposeAsync(new Old.Save(customer with { Name = "Bob" })));

        Assert.Equal(RejectionCause.ClientTooOld, failure.Cause);
        Assert.Contains("would erase Customer.Phone", failure.Message, StringComparison.Ordinal);
        Assert.Equal(new("Ada", "555"), (await current.ReadStateAsync()).Customer);
    }

    [Fact]
    public async Task Old_client_cannot_send_back_an_answer_that_has_a_new_member()
    {
        cluster.Start(S1, new Current.Crm());
        await cluster.ConnectTo(new Current.Crm()).ProposeAsync(new Current.Save(new("Ada", Phone: "555")));
        var old = cluster.ConnectTo(new Old.Crm());
        var form = await old.ReadAsync(Old.Crm.Edit);

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => old.ProposeAsync(new Old.Submit(form)));

        Assert.Contains("would erase Form.Phone", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_client_can_send_a_command_that_itself_has_a_new_member()
    {
        cluster.Start(S1, new Current.Crm());
        var current = cluster.ConnectTo(new Current.Crm());
        await current.ProposeAsync(new Current.Save(new("Ada", Phone: "555")));

        await cluster.ConnectTo(new Old.Crm()).ProposeAsync(new Old.Rename("Bob"));

        Assert.Equal(new("Bob", "555"), (await current.ReadStateAsync()).Customer);
    }

    [Fact]
    public async Task Old_client_can_send_the_record_until_the_level_is_active()
    {
        holdsUpgrades = true;
        cluster.Start(S1, new Current.Crm());

        Assert.True(await cluster.ConnectTo(new Old.Crm()).ProposeAsync(new Old.Save(new("Bob"))));
    }

    private static class Old
    {
        public sealed record Customer(string Name);

        public sealed record Book(Customer Customer);

        public sealed record Standing
        {
            public bool IsBlocked { get; init; }
        }

        [RaftCommand("save")]
        public sealed record Save(Customer Customer) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(Customer), true);
        }

        [RaftCommand("rename")]
        public sealed record Rename(string Name) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(new Customer(Name)), true);
        }

        public sealed record Form(string Name);

        [RaftCommand("submit")]
        public sealed record Submit(Form Form) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(new Customer(Form.Name)), true);
        }

        public sealed class Crm : RaftStateMachine<Book>
        {
            public static readonly RaftQuery<Book, Form> Edit = new("edit", book => new(book.Customer.Name));

            public static readonly RaftQuery<Book, Standing> Status = new("status", _ => new() { IsBlocked = true });

            public override Book InitialState => new(new Customer(""));
        }
    }

    private static class Current
    {
        public sealed record Customer(string Name, [FeatureLevel(Added = 2)] string? Phone = null);

        public sealed record Book(Customer Customer);

        public sealed record Standing(bool IsSuspended);

        [RaftCommand("save")]
        public sealed record Save(Customer Customer) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(Customer), true);
        }

        [RaftCommand("rename")]
        public sealed record Rename(string Name, [FeatureLevel(Added = 2)] Customer? Referrer = null) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(book.Customer with { Name = Name }), true);
        }

        [RaftCommand("echo")]
        public sealed record Echo(IReadOnlyDictionary<string, int> Headers) : ICommand<Book, IReadOnlyDictionary<string, int>>
        {
            public (Book, IReadOnlyDictionary<string, int>) Apply(Book book, ApplyContext context) => (book, Headers);
        }

        public sealed record Form(string Name, [FeatureLevel(Added = 2)] string? Phone = null);

        [RaftCommand("submit")]
        public sealed record Submit(Form Form) : ICommand<Book, bool>
        {
            public (Book, bool) Apply(Book book, ApplyContext context) => (new(new Customer(Form.Name, Form.Phone)), true);
        }

        public sealed class Crm : RaftStateMachine<Book>
        {
            public static readonly RaftQuery<Book, Form> Edit = new("edit", book => new(book.Customer.Name, book.Customer.Phone));

            public static readonly RaftQuery<Book, Standing> Status = new("status", _ => new(IsSuspended: true));

            public static readonly RaftQuery<Book, Dictionary<string, int>, Dictionary<string, int>> Mirror =
                new("mirror", (_, headers) => headers);

            public override Book InitialState => new(new Customer(""));
        }
    }

    private static class Other
    {
        public sealed record Tally
        {
            public int Count { get; init; }
        }

        [RaftCommand("count")]
        public sealed record Increment : ICommand<Tally, int>
        {
            public (Tally, int) Apply(Tally tally, ApplyContext context) => (new() { Count = tally.Count + 1 }, tally.Count);
        }

        public sealed class Counter : RaftStateMachine<Tally>
        {
            public override Tally InitialState => new();
        }
    }
}
