using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using System.Text.Json.Nodes;
using System.Threading;
using System.Threading.Channels;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Item = RxRaft.FeedItem<string>;

namespace RxRaft.Tool;

/// <summary>MapRaftFeed over a feed that the test writes, and UseRaftProblems, in a real web server.</summary>
public sealed class ApplicationEndpointTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly Channel<Item> feed = Channel.CreateUnbounded<Item>();
    private readonly Channel<FeedPosition?> subscriptions = Channel.CreateUnbounded<FeedPosition?>();
    private readonly TaskCompletionSource unsubscribed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualTimers time = new();
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
    private readonly FeedEvents log = new();
    private readonly WebApplication app;
    private Exception failure = new InvalidOperationException();

    public ApplicationEndpointTests()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddSingleton<TimeProvider>(time).AddAuthorization();
        builder.Services.AddAuthenticationCore(options => options.AddScheme<SignedInForAnHour>("test", displayName: null));
        builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.WriteIndented = true);
        builder.Logging.AddProvider(log);
        app = builder.Build();
        app.UseRaftProblems();
        app.MapGet("/fail", string () => throw failure);
        app.MapRaftFeed<string>(
            "/events", Read, (state, _) => new[] { state }, (item, _) => GetNumber(item) < 0 ? null : item.Result);
        app.MapRaftFeed<string>(
            "/fragile", Read, (state, _) => state[0], (item, _) => (double)((string)item.Result!)[0] / GetNumber(item));
        app.MapRaftFeed<string>("/private", Read, (_, context) => context.User.Identity!.Name, (_, _) => null)
            .RequireAuthorization();
    }

    public async ValueTask InitializeAsync()
    {
        await app.StartAsync();
        http.BaseAddress = new(app.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await app.DisposeAsync();
    }

    [Fact]
    public async Task Events_have_their_positions_as_ids_and_only_projected_data_on_one_line()
    {
        Write(Reset(At(1), "a\nb"), Applied(At(2), -1, "secret"), Applied(At(3), 1, "x"));
        Write(new Item.CaughtUp { Position = At(4) });
        feed.Writer.Complete();

        Assert.Equal(
            $"retry: 1000\n\nevent: reset\ndata: [   \"a\\nb\" ]\nid: {At(1)}\n\nevent: applied\ndata: \"x\"\nid: {At(3)}\n\n"
            + $"event: caught-up\ndata: null\nid: {At(4)}\n\n",
            (await http.GetStringAsync("/events")).Replace("[    ", "[   ").Replace("  ]", " ]"));        // Windows has two line ends
    }

    [Theory]
    [InlineData(null, 5)]
    [InlineData("1-1-7", 7)]
    [InlineData("nonsense", null)]
    public async Task Last_event_id_counts_before_the_query(string? header, int? expected)
    {
        feed.Writer.Complete();
        if (header is not null) http.DefaultRequestHeaders.Add("Last-Event-ID", header);
        await http.GetStringAsync($"/events?after={At(5)}");

        Assert.Equal(expected is { } index ? At(index) : null, await subscriptions.Reader.ReadAsync());
    }

    [Fact]
    public async Task Missing_result_leads_to_a_reset()
    {
        Write(Applied(At(6), 1, "") with { MissingResultReason = "too large" });
        feed.Writer.Complete();
        await http.GetStringAsync($"/events?after={At(5)}");

        Assert.Equal([At(5), null], await subscriptions.Reader.ReadAllAsync().Take(2).ToListAsync().AsTask().WaitAsync(Limit));
    }

    [Theory]
    [InlineData(1, "")]         // the projection throws
    [InlineData(0, "x")]        // JSON has no infinity
    public async Task Event_that_cannot_be_projected_is_logged_and_replaced_by_a_reset(int command, string result)
    {
        Write(Applied(At(6), command, result), Reset(At(6), "s"));
        feed.Writer.Complete();

        Assert.Equal($"retry: 1000\n\nevent: reset\ndata: \"s\"\nid: {At(6)}\n\n", await http.GetStringAsync($"/fragile?after={At(5)}"));
        Assert.Equal([At(5), null], await subscriptions.Reader.ReadAllAsync().Take(2).ToListAsync().AsTask().WaitAsync(Limit));
        Assert.Equal(["RaftFeedEventFailed"], log.Names);
    }

    [Fact]
    public async Task Reset_that_cannot_be_projected_is_logged_and_tried_again_later()
    {
        Write(Reset(At(1), ""));

        Assert.Equal("retry: 1000\n\nretry: 5000\n\n", await http.GetStringAsync("/fragile"));
        Assert.Equal(["RaftFeedResetFailed"], log.Names);
    }

    [Theory]
    [InlineData(RejectionCause.TooManySubscribers, "RaftFeedRefused")]
    [InlineData(RejectionCause.InvalidRequest, "RaftFeedResetFailed")]
    [InlineData(RejectionCause.QueryFailed, "RaftFeedEventFailed RaftFeedResetFailed")]
    public async Task Rejected_feed_is_logged_once_for_all_browsers_and_tried_again_later(RejectionCause cause, string logged)
    {
        feed.Writer.Complete(new RaftRequestException(cause, "secret"));

        for (var browser = 0; browser < 3; browser++)
            Assert.Equal("retry: 1000\n\nretry: 5000\n\n", await http.GetStringAsync($"/events?after={At(5)}"));
        Assert.Equal(logged.Split(' '), log.Names);
    }

    [Fact]
    public async Task Parser_does_not_take_the_id_of_an_event_that_is_cut_within_its_lines()
    {
        Write(Applied(At(1), 1, "x"));
        feed.Writer.Complete();
        var bytes = await http.GetByteArrayAsync("/events");

        for (var length = 0; length < bytes.Length - 1; length++)
        {
            var parser = SseParser.Create(new MemoryStream(bytes, 0, length));
            Assert.Empty(await parser.EnumerateAsync().ToListAsync());
            Assert.Equal("", parser.LastEventId);
        }
    }

    [Fact]
    public async Task Subscription_ends_when_the_browser_is_gone()
    {
        var events = await http.GetStreamAsync("/events");
        await subscriptions.Reader.ReadAsync();
        await events.DisposeAsync();

        await unsubscribed.Task.WaitAsync(Limit);
    }

    [Fact]
    public async Task Browser_that_does_not_read_holds_back_its_feed_but_not_the_shutdown()
    {
        Write([.. Enumerable.Repeat(Applied(At(1), 1, new('x', 100_000)), 2_000)]);
        using var events = new StreamReader(await http.GetStreamAsync("/events"));
        while (await events.ReadLineAsync() != "event: applied") { }
        await app.StopAsync().WaitAsync(Limit);

        Assert.InRange(feed.Reader.Count, 1_000, 1_999);
        Assert.True(unsubscribed.Task.IsCompleted);
    }

    [Fact]
    public async Task Response_ends_when_the_feed_is_silent()
    {
        var response = http.GetStringAsync("/events");
        await time.Fire(TimeSpan.FromSeconds(10)).WaitAsync(Limit);

        Assert.Equal("retry: 1000\n\n", await response.WaitAsync(Limit));
    }

    [Fact]
    public async Task Feed_needs_the_authorization_of_its_endpoint_and_ends_when_that_expires()
    {
        Assert.Equal(401, (int)(await http.GetAsync("/private")).StatusCode);

        http.DefaultRequestHeaders.Add("User", "ada");
        Write(Reset(At(1), ""));
        using var events = new StreamReader(await http.GetStreamAsync("/private"));
        while (await events.ReadLineAsync() is { } line && line != "data: \"ada\"") { }
        await time.Fire(TimeSpan.FromHours(1)).WaitAsync(Limit);

        Assert.Equal($"id: {At(1)}\n\n", await events.ReadToEndAsync().WaitAsync(Limit));
    }

    [Fact]
    public void Feed_without_a_node_or_client_is_refused_at_the_start() => Assert.Contains(
        "AddRaft", Assert.Throws<InvalidOperationException>(() => app.MapRaftFeed<int>("/", (_, _) => 1, (_, _) => 1)).Message);

    [Fact]
    public async Task Failed_request_tells_its_outcome_but_not_its_message()
    {
        Assert.Equal("503 Rejected LowDiskSpace", await Ask(Reject(RejectionCause.LowDiskSpace)));
        Assert.Equal("413 Rejected TooLarge", await Ask(Reject(RejectionCause.TooLarge)));
        Assert.Equal("422 Rejected ConditionFailed", await Ask(Reject(RejectionCause.ConditionFailed)));
        Assert.Equal("503 Unavailable ", await Ask(new RaftRequestException(RequestFailure.Unavailable, "secret")));
        Assert.Equal("503 Unknown ", await Ask(new RaftRequestException(RequestFailure.Unknown, "secret")));
        Assert.Equal("409 Unknown ", await Ask(RaftRequestException.ForExpiredKey("secret")));
        Assert.Equal("409 Applied ", await Ask(new ResultLostException("secret")));

        static RaftRequestException Reject(RejectionCause cause) => new(cause, "secret");

        async Task<string> Ask(Exception thrown)
        {
            failure = thrown;
            using var response = await http.GetAsync("/fail");
            var problem = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
            Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
            Assert.DoesNotContain("secret", problem.ToJsonString());
            return $"{(int)response.StatusCode} {problem["outcome"]} {problem["cause"]}";
        }
    }

    [Fact]
    public async Task Failed_query_is_logged_without_its_message()
    {
        failure = new RaftRequestException(RejectionCause.QueryFailed, "secret");

        using var response = await http.GetAsync("/fail");

        Assert.EndsWith("Rejected with the cause QueryFailed, whose message may quote data", Assert.Single(log.Failures));
    }

    private static FeedPosition At(int index) => new(new(1), new Term(1), new LogIndex((ulong)index));

    private static Item.Reset Reset(FeedPosition position, string state) => new() { Position = position, State = state };

    private static Item.Applied Applied(FeedPosition position, int number, string result) =>
        new() { Position = position, Command = new Plain<string, int, string>(number), Result = result };

    private static int GetNumber(Item.Applied item) => ((Plain<int>)item.Command).Value;

    private void Write(params Item[] items) => Assert.All(items, item => feed.Writer.TryWrite(item));

    private async IAsyncEnumerable<Item> Read(HttpContext context, FeedPosition? after, [EnumeratorCancellation] CancellationToken end)
    {
        subscriptions.Writer.TryWrite(after);
        try
        {
            await foreach (var item in feed.Reader.ReadAllAsync(end)) yield return item;
        }
        finally
        {
            unsubscribed.TrySetResult();
        }
    }

    private sealed class FeedEvents : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Names { get; } = new();

        public ConcurrentQueue<string> Failures { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (id.Name?.StartsWith("RaftFeed", StringComparison.Ordinal) == true) Names.Enqueue(id.Name);
            if (id.Name == "RaftRequestFailed") Failures.Enqueue(formatter(state, exception));
        }

        public void Dispose() { }
    }

    /// <summary>A clock that stands still. Its timers fire only when the test says so.</summary>
    private sealed class ManualTimers : TimeProvider
    {
        private readonly Channel<(TimeSpan Delay, Action Fire)> timers = Channel.CreateUnbounded<(TimeSpan, Action)>();

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            timers.Writer.TryWrite((dueTime, () => callback(state)));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        /// <summary>Waits until a timer with this delay is set, and fires it.</summary>
        public async Task Fire(TimeSpan delay) => (await timers.Reader.ReadAllAsync().FirstAsync(timer => timer.Delay == delay)).Fire();
    }

    private sealed class SignedInForAnHour : IAuthenticationHandler
    {
        private HttpContext context = null!;

        public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context) => Task.FromResult(this.context = context);

        public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult(context.Request.Headers["User"] is [{ } name]
            ? AuthenticateResult.Success(new(
                new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "test")),
                new() { ExpiresUtc = DateTimeOffset.UnixEpoch.AddHours(1) }, "test"))
            : AuthenticateResult.NoResult());

        public Task ChallengeAsync(AuthenticationProperties? properties) => Task.FromResult(context.Response.StatusCode = 401);

        public Task ForbidAsync(AuthenticationProperties? properties) => Task.FromResult(context.Response.StatusCode = 403);
    }
}
