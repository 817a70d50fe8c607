using System.Net.ServerSentEvents;
using System.Reactive.Linq;
using DynamicData;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples.Tables;

// begin-snippet: tables-domain
public sealed record Seat(string Id, string Guest, DateTimeOffset? PayBy)
{
    public static readonly TableIndex<Seat, string> ByGuest = new(seat => seat.Guest);
    public static readonly TableIndex<Seat, DateTimeOffset?> ByDeadline = new(seat => seat.PayBy);      // null: not in the index
}

public sealed record Hall(Table<string, Seat> Seats);

[RaftCommand("reserve")]
public sealed record Reserve(string Id, string Guest) : ICommand<Hall, bool>
{
    public (Hall, bool) Apply(Hall hall, ApplyContext context) => hall.Seats.ContainsKey(Id)
        ? (hall, false)
        : (new(hall.Seats.Add(Id, new(Id, Guest, context.WallClock.AddMinutes(15)))), true);
}

[RaftCommand("release", FreesMemory = true)]
public sealed record Release(string Id) : ICommand<Hall, bool>
{
    public (Hall, bool) Apply(Hall hall, ApplyContext context) => (new(hall.Seats.Remove(Id)), true);
}

public sealed class Theatre : RaftStateMachine<Hall>
{
    public static readonly RaftQuery<Hall, string, Seat?> OneSeat = new("seat", (hall, id) => hall.Seats.GetValueOrDefault(id));

    public static readonly RaftQuery<Hall, string?, RowPage<Seat>> Page =
        new("page", (hall, cursor) => hall.Seats.Values.GetPage(take: 50, after: cursor));

    public static readonly RaftQuery<Hall, string, Table<string, Seat>> SeatsOf =
        new("seats-of", (hall, guest) => hall.Seats.By(Seat.ByGuest, guest).ToTable());

    public static readonly RaftQuery<Hall, Table<string, Seat>> AllSeats = new("seats", hall => hall.Seats);

    public static readonly FeedFilter<Hall, string> CommandsOf =
        RowFilter.ByIndex("commands-of", (Hall hall) => hall.Seats, Seat.ByGuest, seats => new Hall(seats));

    public override Hall InitialState => new(Seats: []);

    public override RaftTimer<Hall>? GetNextTimer(Hall hall) =>
        hall.Seats.By(Seat.ByDeadline).FirstOrDefault() is { } next ? At(next.PayBy!.Value, new Release(next.Id)) : null;
}
// end-snippet

public sealed class TableExamples : IDisposable
{
    private readonly SimulatedCluster cluster;
    private readonly IRaftClient<Hall> theatre;

    public TableExamples()
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Theatre()), new TestScheduler());
        theatre = cluster.Start().GetClient<Hall>(cluster.Nodes[0]);
        Propose(new Reserve("A1", "ada"));
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Cache_follows_the_rows_until_their_deadline()
    {
        // begin-snippet: tables-dynamic-data
        using var seats = new SourceCache<Seat, string>(seat => seat.Id);
        using var subscription = theatre.ObserveChanges(Theatre.SeatsOf.For("ada")).Subscribe(changes => seats.Edit(cache =>
        {
            if (changes.IsReset) cache.Clear();
            cache.AddOrUpdate(changes.Added.Values.Concat(changes.Updated.Values));
            cache.RemoveKeys(changes.Removed.Keys);
        }));
        // end-snippet

        Propose(new Reserve("A2", "bob"));
        Propose(new Reserve("A3", "ada"));
        Assert.Equal(["A1", "A3"], seats.Keys.Order(StringComparer.Ordinal));
        cluster.RunFor(TimeSpan.FromMinutes(16));
        Assert.Empty(seats.Items);
    }

    [Fact]
    public void Projection_follows_all_rows()
    {
        using var database = new SqliteConnection("Data Source=:memory:");
        database.Open();
        Execute("CREATE TABLE seats (id TEXT PRIMARY KEY, guest TEXT); INSERT INTO seats VALUES ('Z9', 'gone')");

        // begin-snippet: tables-projection
        using var subscription = theatre.ObserveChanges(Theatre.AllSeats).Subscribe(changes =>
        {
            using var transaction = database.BeginTransaction();
            if (changes.IsReset) Execute("DELETE FROM seats");
            foreach (var (id, seat) in changes.Added.Concat(changes.Updated)) Execute("REPLACE INTO seats VALUES ($1, $2)", id, seat.Guest);
            foreach (var id in changes.Removed.Keys) Execute("DELETE FROM seats WHERE id = $1", id);
            transaction.Commit();
        });
        // end-snippet

        Propose(new Reserve("A2", "bob"));
        Propose(new Release("A1"));
        Assert.Equal("A2 bob", Execute("SELECT group_concat(id || ' ' || guest) FROM seats"));

        object? Execute(string sql, params string[] values)
        {
            using var command = database.CreateCommand();
            command.CommandText = sql;
            for (var i = 0; i < values.Length; i++) command.Parameters.AddWithValue($"${i + 1}", values[i]);
            return command.ExecuteScalar();
        }
    }

    [Fact]
    public void Filter_includes_a_command_that_does_not_name_the_guest()
    {
        List<FeedItem<Hall>> items = [];
        using var subscription = theatre.ObserveFeed(Theatre.CommandsOf.For("ada")).Subscribe(items.Add);

        Propose(new Reserve("A2", "bob"));
        cluster.RunFor(TimeSpan.FromMinutes(16));

        Assert.Equal([new Release("A1")], items.OfType<FeedItem<Hall>.Applied>().Select(item => item.Command));
    }

    [Fact]
    public void Text_that_is_no_cursor_is_a_mistake_of_the_caller()
    {
        var refusal = Assert.Throws<RaftRequestException>(() => cluster.Await(theatre.ReadAsync(Theatre.Page.For("A1"))));

        Assert.Equal(RejectionCause.InvalidValue, refusal.Cause);
    }

    [Fact]
    public async Task Browser_gets_rows_and_values_as_events()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Theatre());
        builder.Services.UseInMemoryRaft();
        await using var app = builder.Build();

        // begin-snippet: tables-browser
        app.MapGet("/guests/{name}/seats", (string name, IRaftClient<Hall> theatre) =>
            theatre.ToServerSentEvents(Theatre.SeatsOf.For(name)));
        app.MapGet("/seats/{id}", (string id, IRaftClient<Hall> theatre) => theatre.ToServerSentEvents(Theatre.OneSeat.For(id)));
        // end-snippet

        app.UseRaftProblems();
        app.MapGet("/seats", (string after, IRaftClient<Hall> theatre) => theatre.ToServerSentEvents(Theatre.Page.For(after)));
        await app.StartAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };
        await using var rows = await OpenAsync("/guests/ada/seats");
        await using var values = await OpenAsync("/seats/A1");
        Assert.Equal(("reset []", "value null"), (await ReadAsync(rows), await ReadAsync(values)));

        await app.Services.GetRequiredService<IRaftClient<Hall>>().ProposeAsync(new Reserve("A1", "ada"));

        Assert.Matches("""^changes {"changed":\[{"id":"QzMB","key":"A1","row":{"id":"A1",""", await ReadAsync(rows));
        Assert.StartsWith("""value {"id":"A1","guest":"ada",""", await ReadAsync(values), StringComparison.Ordinal);
        using var refused = await http.GetAsync(new Uri("/seats?after=x", UriKind.Relative), timeout.Token);
        Assert.Equal(422, (int)refused.StatusCode);
        await app.StopAsync();
        Assert.False(await rows.MoveNextAsync());

        async Task<IAsyncEnumerator<SseItem<string>>> OpenAsync(string path) =>
            SseParser.Create(await http.GetStreamAsync(path, timeout.Token)).EnumerateAsync(timeout.Token).GetAsyncEnumerator();

        static async Task<string> ReadAsync(IAsyncEnumerator<SseItem<string>> events) =>
            await events.MoveNextAsync() ? $"{events.Current.EventType} {events.Current.Data}" : "the end";
    }

    private void Propose(ICommand<Hall, bool> command)
    {
        cluster.Await(theatre.ProposeAsync(command));
        cluster.RunFor(TimeSpan.FromSeconds(1));
    }
}
