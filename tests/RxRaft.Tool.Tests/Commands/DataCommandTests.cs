using System.Linq;
using System.Net.Http;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Tool;

[Trait(Category.Name, Category.Integration)]
public sealed class DataCommandTests(DataCommandTests.Service service) : IClassFixture<DataCommandTests.Service>
{
    [Fact]
    public async Task Settings_are_printed_by_key_or_by_section()
    {
        (await Set("Mail:Host=a=b", "Mail:Port=25", "Mailbox=x")).Succeeds("Changed Mail:Host, Mail:Port, Mailbox.");

        Assert.Equal(["a=b"], (await Run("settings", "get", "mail:host")).Lines);
        Assert.Equal(["Mail:Host=a=b", "Mail:Port=25"], (await Run("settings", "get", "Mail")).Lines);
    }

    [Fact]
    public async Task Settings_change_only_if_the_condition_holds()
    {
        (await Set("Mode=a", "--if-missing", "Mode")).Succeeds();

        (await Set("Mode=c", "--if", "Mode=b")).Fails(ExitCode.Refused, "'Mode' does not have the expected value");
        (await Set("--remove", "Mode", "--if", "Mode=a")).Succeeds();
        (await Run("settings", "get", "Mode")).Fails(ExitCode.Refused, "There is no setting 'Mode'");
    }

    [Theory]
    [InlineData("Bad::Key=1", "only ':' between its sections")]
    [InlineData("--iff=Mode", "neither an option nor key=value")]
    [InlineData("good=2", "given twice")]
    [InlineData("Limits__MaxItems=20", "Write 'Limits:MaxItems'")]
    [InlineData("Limits:MaxItems=1,000", "'Limits:MaxItems' would be invalid for Limits")]
    public async Task Bad_argument_changes_nothing(string argument, string error)
    {
        (await Set("Good=1", argument)).Fails(ExitCode.Usage, error);

        (await Run("settings", "get", "Good")).Fails(ExitCode.Refused, "There is no setting");
    }

    [Fact]
    public async Task List_is_replaced_as_a_whole()
    {
        (await Set("Hosts:0=a", "Hosts:1=b")).Succeeds();

        (await Set("Hosts:0=x", "--replace", "Hosts")).Succeeds();

        Assert.Equal(["Hosts:$replace=true", "Hosts:0=x"], (await Run("settings", "get", "Hosts")).Lines);
    }

    [Fact]
    public async Task Change_is_shown_with_its_author_and_can_be_undone()
    {
        (await Set("Speed=slow")).Succeeds();
        (await Set("Speed=fast")).Succeeds();

        Assert.Matches(@"^\d+ +20\S+ \S+Z +an operator at 127.0.0.1 +Speed +slow +fast", (await Run("settings", "history")).Lines[1]);
        (await Run("settings", "undo")).Succeeds("Speed: fast -> slow");
        Assert.Equal(["slow"], (await Run("settings", "get", "Speed")).Lines);
        (await Run("settings", "undo", "9999")).Fails(ExitCode.Refused, "The history has no revision 9999");
    }

    [Fact]
    public async Task Status_names_the_state_machines_and_their_tables_are_printed()
    {
        (await Set("Colour=green")).Succeeds();

        Assert.Contains("State machine settings: feature level 1.", (await Run("status")).Lines);
        Assert.Matches(@"settings: values\s+KEY +VALUE\s+Colour +green", (await Run("tables")).Output);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Lease_of_a_worker_is_shown_with_its_process_and_can_be_revoked()
    {
        await using var group = service.App.Services.GetRequiredService<RaftWorkers>().Join("g");
        await group.Members.FirstAsync(members => members.Count == 1).Timeout(TimeSpan.FromMinutes(1)).ObserveOn(TaskPoolScheduler.Default);
        var row = Regex.Match((await Run("tables", "workers")).Output, @"(\S+/\d+) +00:\d\d:\d\d +(\S+)");
        Assert.Equal($"{Environment.MachineName}/{AppDomain.CurrentDomain.FriendlyName}/{Environment.ProcessId}", row.Groups[1].Value);

        (await Run("revoke", "workers", row.Groups[2].Value)).Succeeds("Revoked");

        (await Run("tables", "workers")).Succeeds($"{row.Groups[2].Value} (revoked)");
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Job_is_listed_paused_run_by_hand_and_skipped()
    {
        await WaitUntil(async () => (await Run("jobs")).Output.Contains("waiting", StringComparison.Ordinal));
        (await Run("jobs", "pause", "report")).Succeeds("Paused 'report'");
        Assert.Matches(@"^report +0 3 29 2 \* +UTC +- +- +paused by an operator at 127", (await Run("jobs")).Lines[1]);

        (await Run("jobs", "run", "report")).Succeeds();
        await WaitUntil(async () => (await Run("jobs", "history", "report")).Lines.Length == 3);
        Assert.Matches(@"completed, manual run by an operator at 127.0.0.1 +1 ", (await Run("jobs", "history", "report")).Lines[2]);

        (await Run("jobs", "resume", "report")).Succeeds();
        (await Run("jobs", "skip", "report")).Fails(ExitCode.Usage, "rxraft jobs skip report 20");
        (await Run("jobs", "skip", "report", "2001-01-01")).Fails(ExitCode.Refused, "can skip only the first occurrences");
        (await Run("jobs", "skip", "report", Regex.Match((await Run("jobs")).Output, @"\S+Z").Value)).Succeeds();
        (await Run("jobs")).Succeeds("waiting, will skip");
        (await Run("jobs", "remove", "report")).Fails(ExitCode.Refused, "still has the job 'report'");
        (await Run("jobs", "history", "other")).Fails(ExitCode.Refused, "There is no job 'other'");
    }

    [Fact]
    public async Task Wrong_state_machine_or_lease_is_named()
    {
        var unknown = $"{Guid.Empty}/1";

        (await Run("revoke", "workers", unknown)).Fails(ExitCode.Refused, "has no lease");
        (await Run("revoke", "settings", unknown)).Fails(ExitCode.Refused, "has no state machine 'settings' with leases");
        (await Run("revoke", "workers", "invoices")).Fails(ExitCode.Usage, "the id of a lease from its tables");
    }

    [Fact]
    public async Task State_is_printed_whole()
    {
        var text = new string('x', 300_000);
        await service.App.Services.GetPlainClient<string, string, bool>().ProposeAsync(text);

        Assert.Equal(text, (await Run("state")).ReadJson<string>());
        (await Run("state", "--state-machine", "settings")).Succeeds("\"Revision\"");
        (await Run("state", "--state-machine", "locks")).Fails(ExitCode.Refused, "has no state machine 'locks'");
    }

    [Theory]
    [InlineData("state"), InlineData("feed"), InlineData("query total")]
    [InlineData("tables")]
    [InlineData("jobs"), InlineData("jobs history report"), InlineData("jobs run report"), InlineData("jobs pause report")]
    [InlineData("jobs resume report"), InlineData("jobs skip report 2027-01-01"), InlineData("jobs remove report")]
    [InlineData("settings get")]
    [InlineData("settings history")]
    [InlineData("settings set Key=1")]
    public async Task Data_needs_the_authorization_of_an_operator(string command) =>
        (await ToolRun.Run([.. command.Split(' '), "--url", service.Url])).Fails(ExitCode.NotAllowed, "operators");

    [Theory]
    [InlineData(Service.Token, true)]
    [InlineData("other", false)]
    public async Task Dashboard_shows_data_only_to_operators(string token, bool isShown)
    {
        (await Set("Shown=<b>")).Succeeds();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);

        var page = await http.GetStringAsync($"{service.Url}/raft/dashboard");

        Assert.Equal(isShown, page.Contains("<td>Shown</td><td>&lt;b&gt;</td>", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Tool_reaches_a_node_that_waits_for_its_settings()
    {
        var builder = CreateBuilder($"Peers:2={FreePorts.GetEndPoint()}").UseRaftEarlyStart();
        await using var app = builder.Build();
        app.MapRaft(new() { StatusPolicy = "anybody" });
        using var stop = new CancellationTokenSource();

        var start = app.StartAsync(stop.Token);

        await WaitUntil(async () =>
            (await ToolRun.Run("status", "--url", builder.Configuration["Urls"]!)).Output.Contains("no leader", StringComparison.Ordinal));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    [Fact]
    public async Task State_is_printed_up_to_the_limit_of_depth_and_then_refused_with_its_member()
    {
        var builder = CreateBuilder(raft => raft.AddStateMachine(new Chain())).UseRaftEarlyStart();
        await using var app = builder.Build();
        app.MapRaft(new() { OperatorPolicy = "anybody" });
        await app.StartAsync().WaitAsync(MaxWait);
        var chain = app.Services.GetPlainClient<Link, int, bool>();
        string[] command = ["state", "--state-machine", "chain", "--url", app.Urls.Single()];

        await chain.ProposeAsync(200);
        (await ToolRun.Run(command)).Succeeds("\"Next\": null");
        await chain.ProposeAsync(100);
        (await ToolRun.Run(command)).Fails(ExitCode.Refused, "state.Next.Next");
    }

    [Fact]
    public async Task Endpoints_of_a_node_with_settings_need_the_early_start()
    {
        await using var app = CreateBuilder().Build();

        var failure = Assert.Throws<InvalidOperationException>(() => app.MapRaft());

        Assert.Contains("UseRaftEarlyStart", failure.Message, StringComparison.Ordinal);
    }

    private static WebApplicationBuilder CreateBuilder(params string[] more) => CreateBuilder(raft => raft, more);

    private static WebApplicationBuilder CreateBuilder(Func<RaftBuilder, RaftBuilder> extend, params string[] more)
    {
        var address = FreePorts.GetEndPoint();
        string[] settings = ["Cluster=data", "Id=1", $"Listen={address}", $"Peers:1={address}", "AllowInMemoryStorage=true", .. more];
        var builder = WebApplication.CreateEmptyBuilder(new() { Args = [.. settings.Select(setting => $"--Raft:{setting}")] });
        builder.WebHost.UseKestrelCore().UseUrls($"http://{FreePorts.GetEndPoint()}");
        extend(builder.Services.AddRouting().AddRaft(builder.Configuration.GetSection("Raft"))).AddStateMachine(new Text()).AddSettings()
            .AddJob<Report>("report", "0 3 29 2 *");
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits");
        builder.Services.AddAuthorizationBuilder().AddPolicy("anybody", policy => policy.RequireAssertion(_ => true));
        return builder;
    }

    private Task<ToolRun> Set(params string[] args) => Run(["settings", "set", "--force", .. args]);

    private Task<ToolRun> Run(params string[] args) => ToolRun.Run([.. args, "--url", service.Url, "--token-file", service.TokenFile]);

    private sealed class Report : IScheduledJob
    {
        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Limits
    {
        public int MaxItems { get; set; }
    }

    /// <summary>One node with a text as its state, and with settings.</summary>
    public sealed class Service : IAsyncLifetime
    {
        public const string Token = "operator";

        public WebApplication App { get; private set; } = null!;

        public string Url => App.Urls.Single();

        public string TokenFile { get; } = Path.GetTempFileName();

        public async ValueTask InitializeAsync()
        {
            await File.WriteAllTextAsync(TokenFile, Token);
            var builder = CreateBuilder().UseRaftEarlyStart();
            builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(context =>
                ((HttpContext)context.Resource!).Request.Headers.Authorization == $"Bearer {Token}"));
            App = builder.Build();
            App.MapRaft(new() { OperatorPolicy = "operators" });
            App.MapRaftDashboard(new() { OperatorPolicy = "operators", StatusPolicy = "anybody" });
            await App.StartAsync().WaitAsync(MaxWait);
        }

        public async ValueTask DisposeAsync()
        {
            await App.DisposeAsync();
            File.Delete(TokenFile);
        }
    }

    private sealed record Link
    {
        public Link? Next { get; init; }
    }

    private sealed class Chain : PlainStateMachine<Link, int, bool>
    {
        public override string Name => "chain";

        public override Link InitialState => new();

        public override (Link State, bool Result) Apply(Link state, int command, ApplyContext context) =>
            (Enumerable.Range(0, command).Aggregate(state, (next, _) => new() { Next = next }), true);
    }

    private sealed class Text : PlainStateMachine<string, string, bool>
    {
        public override string InitialState => "";

        public override (string State, bool Result) Apply(string state, string command, ApplyContext context) => (command, true);
    }
}
