using System.Linq;
using System.Net.Http;
using System.Net.Http.Json;
using System.Reactive.Linq;
using System.Security.Claims;
using System.Text.Json.Nodes;
using System.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Till = RxRaft.IRaftClient<RxRaft.Tool.IdempotentEndpointTests.Total>;

namespace RxRaft.Tool;

/// <summary>RequireIdempotencyKey, and the outcome of a request that fails after a command, in a real web server with one node.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class IdempotentEndpointTests : IAsyncLifetime
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebApplication app;
    private Task<int>? outliving;

    public IdempotentEndpointTests()
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environments.Development });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Register());
        builder.Services.AddControllers().AddApplicationPart(typeof(TillController).Assembly);
        app = builder.Build();
        app.Use(SignIn);
        app.UseWhen(context => context.Request.Path != "/keyed/bare", problems => problems.UseRaftProblems());
        MapKeyed(app.MapGroup("/keyed").RequireIdempotencyKey());
        app.MapControllers().RequireIdempotencyKey();
        app.MapPost("/fails/{amount}", async (int amount, Till till) =>
        {
            if (amount != 0) await Task.WhenAny(till.ProposeAsync(new Pay(amount)));
            throw new RaftRequestException(RequestFailure.Unavailable, "no leader");
        });
    }

    public async ValueTask InitializeAsync()
    {
        await app.StartAsync().WaitAsync(MaxWait);
        http.BaseAddress = new(app.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await app.DisposeAsync();
    }

    [Theory]
    [InlineData("\"8e03978e-40d5-43e8-bc93-6894a57f9324\"", "8e03978e-40d5-43e8-bc93-6894a57f9324")]
    [InlineData("\"a \\\"b\\\"\"", "a \"b\"")]
    public async Task Repeated_request_is_applied_once_with_or_without_quotes(string key, string sameKey)
    {
        Assert.Equal("200 5", await Post("/keyed/pay/5", key));
        Assert.Equal("200 5", await Post("/keyed/pay/5", sameKey));
        Assert.Equal("200 10", await Post("/keyed/pay/5", "another"));
    }

    [Fact]
    public async Task Overlapping_repetitions_get_one_result()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Post("/keyed/pay/5", "a")));

        Assert.Equal("200 5", Assert.Single(answers.Distinct()));
    }

    [Fact]
    public async Task Request_without_a_valid_key_gets_400_and_a_read_needs_none()
    {
        foreach (var key in new[] { null, "\"\"", "\" \"", "a\tb", new string('x', 256) })
            Assert.StartsWith("400 ", await Post("/keyed/pay/5", key), StringComparison.Ordinal);

        Assert.Equal("0", await http.GetStringAsync("/keyed/total"));
        Assert.Equal("200 5", await Post("/keyed/pay/5", new string('x', 255)));
    }

    [Fact]
    public async Task Key_with_another_path_query_or_body_gets_422()
    {
        await Post("/keyed/pay/5", "a");
        await Post("/keyed/order", "a", JsonContent.Create(new Pay(1)));

        Assert.Equal("422 Rejected", await Post("/keyed/pay/6", "a"));
        Assert.Equal("422 Rejected", await Post("/keyed/pay/5?gift=true", "a"));
        Assert.Equal("422 Rejected", await Post("/keyed/order", "a", JsonContent.Create(new Pay(2))));
        Assert.Equal(6, await ReadTotal());
    }

    [Fact]
    public async Task Reused_key_gets_422_without_UseRaftProblems()
    {
        await Post("/keyed/bare?amount=1", "a");

        Assert.Equal("422 Rejected", await Post("/keyed/bare?amount=2", "a"));
    }

    [Fact]
    public async Task Command_may_differ_between_repetitions_of_one_request()
    {
        Assert.Equal("200 1", await Post("/keyed/order", "a", JsonContent.Create(new Pay(1))));
        Assert.Equal("200 1", await Post("/keyed/order", "a", JsonContent.Create(new Pay(1))));
    }

    [Fact]
    public async Task Key_belongs_to_its_user()
    {
        Assert.Equal("200 5", await Post("/keyed/pay/5", "a", user: "ada"));
        Assert.Equal("200 10", await Post("/keyed/pay/5", "a", user: "eve"));
        Assert.Equal("200 15", await Post("/keyed/pay/5", "a"));
        Assert.Equal("200 5", await Post("/keyed/pay/5", "a", user: "ada"));
    }

    [Fact]
    public async Task User_without_an_id_is_refused_before_any_command()
    {
        Assert.StartsWith("500 ", await Post("/keyed/pay/5", "a", user: "-"), StringComparison.Ordinal);
        Assert.Equal(0, await ReadTotal());
    }

    [Fact]
    public async Task Form_is_compared_by_its_fields_and_files()
    {
        Assert.Equal("200 3", await Post("/keyed/form", "a", CreateForm("abc")));
        Assert.Equal("200 3", await Post("/keyed/form", "a", CreateForm("abc")));
        Assert.Equal("422 Rejected", await Post("/keyed/form", "a", CreateForm("xyz")));

        static MultipartFormDataContent CreateForm(string text) => new() { { new StringContent(text), "file", "a.txt" } };
    }

    [Fact]
    public async Task Controller_is_protected_too()
    {
        Assert.Equal("200 2", await Post("/till", "a", JsonContent.Create(new Pay(2))));
        Assert.Equal("200 2", await Post("/till", "a", JsonContent.Create(new Pay(2))));
        Assert.StartsWith("400 ", await Post("/till", key: null, JsonContent.Create(new Pay(2))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/keyed/two-types", 100)]
    [InlineData("/keyed/steps", 6)]
    public async Task Each_of_several_commands_is_applied_once(string path, int total)
    {
        await Post(path, "a");

        Assert.Equal($"200 {total}", await Post(path, "a"));
        Assert.Equal(total, await ReadTotal());
    }

    [Theory]
    [InlineData("/keyed/twice", "GetIdempotencyKey(step)", 1)]
    [InlineData("/keyed/same-step", "a different step", 1)]
    [InlineData("/keyed/stream", "ProposeResumable", 0)]
    public async Task Commands_that_the_key_cannot_tell_apart_are_refused(string path, string remedy, int total)
    {
        Assert.Contains(remedy, await Post(path, "a"), StringComparison.Ordinal);
        Assert.Equal(total, await ReadTotal());
    }

    [Fact]
    public async Task Endpoint_may_repeat_its_own_failed_call() => Assert.Equal("200 1", await Post("/keyed/retry", "a"));

    [Fact]
    public async Task Task_that_outlives_its_request_does_not_get_the_key()
    {
        await Post("/keyed/background", "a");

        release.SetResult();

        Assert.Equal(2, await outliving!.WaitAsync(MaxWait));
    }

    [Theory]
    [InlineData(5, "503 Unknown")]
    [InlineData(-5, "503 Unavailable")]     // Apply throws
    [InlineData(0, "503 Unavailable")]
    public async Task Failed_request_promises_no_effect_only_if_no_command_had_one(int amount, string expected) =>
        Assert.Equal(expected, await Post($"/fails/{amount}", key: null));

    private static Task SignIn(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers["User"] is [{ } name])
            context.User = new(new ClaimsIdentity(name == "-" ? [] : [new("sub", name), new("jti", $"{Guid.NewGuid()}")], "test"));
        return next(context);
    }

    private static async Task<string> Catch(Func<Task> action) => (await Assert.ThrowsAsync<InvalidOperationException>(action)).Message;

    private void MapKeyed(RouteGroupBuilder keyed)
    {
        keyed.MapGet("/total", async (Till till) => (await till.ReadStateAsync()).Sum);
        keyed.MapPost("/pay/{amount}", (int amount, Till till) => till.ProposeAsync(new Pay(amount))).RequireIdempotencyKey();
        keyed.MapPost("/bare", (int amount, Till till) => till.ProposeAsync(new Pay(amount)));
        keyed.MapPost("/order", (Pay pay, Till till) => till.ProposeAsync(pay with { Id = Guid.NewGuid() }));
        keyed.MapPost("/form", (IFormFile file, Till till) => till.ProposeAsync(new Pay((int)file.Length))).DisableAntiforgery();
        keyed.MapPost("/two-types", async (Till till) =>
        {
            await till.ProposeAsync(new Pay(10));
            return await till.Propose(new Multiply(10));
        });
        keyed.MapPost("/steps", async (HttpContext context, Till till) =>
        {
            var calls = Enumerable.Range(1, 3).Select(n => till.ProposeAsync(new Pay(n), context.GetIdempotencyKey($"{n}")));
            return (await Task.WhenAll(calls)).Max();
        });
        keyed.MapPost("/twice", async (Till till) =>
        {
            await till.ProposeAsync(new Pay(1));
            return await Catch(() => till.ProposeAsync(new Pay(1)));
        });
        keyed.MapPost("/same-step", async (HttpContext context, Till till) =>
        {
            await till.ProposeAsync(new Pay(1), context.GetIdempotencyKey("item"));
            return await Catch(() => till.ProposeAsync(new Pay(5), context.GetIdempotencyKey("item")));
        });
        keyed.MapPost("/stream", (Till till) => Catch(async () => await till.ProposeInOrder(Observable.Return(new Pay(1)))));
        keyed.MapPost("/retry", async (Till till) =>
        {
            await Task.WhenAny(till.ProposeAsync(new Pay(1), new CancellationToken(canceled: true)));
            return await till.ProposeAsync(new Pay(1));
        });
        keyed.MapPost("/background", (Till till) =>
        {
            outliving = ProposeLater(till);
            return till.ProposeAsync(new Pay(1));
        });
    }

    private async Task<int> ProposeLater(Till till)
    {
        await release.Task;
        return await till.ProposeAsync(new Pay(1));
    }

    private async Task<int> ReadTotal() => (await app.Services.GetRequiredService<Till>().ReadStateAsync()).Sum;

    /// <returns>The status, and the body or the outcome of a problem.</returns>
    private async Task<string> Post(string path, string? key, HttpContent? content = null, string? user = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = content };
        if (key is not null) request.Headers.TryAddWithoutValidation("Idempotency-Key", key);
        if (user is not null) request.Headers.Add("User", user);
        using var response = await http.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        var isProblem = response.Content.Headers.ContentType?.MediaType == "application/problem+json";
        return $"{(int)response.StatusCode} {(isProblem ? JsonNode.Parse(body)!["outcome"] : body)}";
    }

    public sealed record Total(int Sum);

    [RaftCommand("pay")]
    public sealed record Pay(int Amount, Guid Id = default) : ICommand<Total, int>
    {
        public (Total, int) Apply(Total total, ApplyContext context) =>
            Amount < 0 ? throw new InvalidOperationException("negative") : (new(total.Sum + Amount), total.Sum + Amount);
    }

    [RaftCommand("multiply")]
    private sealed record Multiply(int Factor) : ICommand<Total, int>
    {
        public (Total, int) Apply(Total total, ApplyContext context) => (new(total.Sum * Factor), total.Sum * Factor);
    }

    private sealed class Register : RaftStateMachine<Total>
    {
        public override Total InitialState => new(0);
    }
}

/// <summary>ASP.NET Core finds only controllers that are not nested.</summary>
[ApiController]
public sealed class TillController(Till till) : ControllerBase
{
    [HttpPost("/till")]
    public Task<int> Post(IdempotentEndpointTests.Pay pay) => till.ProposeAsync(pay);
}
