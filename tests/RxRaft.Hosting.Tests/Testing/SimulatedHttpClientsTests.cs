using System.Net.Http;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

public sealed class SimulatedHttpClientsTests
{
    [Fact]
    public void Fake_answers_in_virtual_time_with_default_settings()
    {
        using var test = Create(client => AddFake(client, delay: Second));

        AssertNote(test.Run(2), "paid", seconds: 1);
    }

    [Theory, InlineData(null, 100), InlineData(3, 3)]
    public void Request_times_out_in_virtual_time(int? configured, int seconds)
    {
        using var test = Create(client => AddFake(client, delay: 200 * Second)
            .ConfigureHttpClient(http => http.Timeout = configured * Second ?? http.Timeout));

        AssertNote(test.Run(seconds + 1), "timeout", seconds);
    }

    [Fact]
    public void Seed_repeats_the_transcript_of_requests()
    {
        using var first = Create(client => AddFake(client, delay: Second)).Run(2);
        using var second = Create(client => AddFake(client, delay: Second)).Run(2);

        Assert.Equal(first.Lines, second.Lines);
    }

    [Fact]
    public void Request_without_a_fake_fails_the_test()
    {
        using var test = Create(_ => { });

        var failure = Assert.Throws<PropertyViolationException>(() => test.Run(1));

        Assert.Contains("S1 has tried to send a real HTTP request to payments.invalid. Give its client a fake", failure.Message);
    }

    private static ServiceCluster Create(Action<IHttpClientBuilder> configure) => new(
        nodes: 1, register: services => configure(services.AddHttpClient<Payments>()),
        background: async service => service.Note(await service.Services.GetRequiredService<Payments>().PayAsync(service.Stop)));

    private static IHttpClientBuilder AddFake(IHttpClientBuilder client, TimeSpan delay) =>
        client.ConfigurePrimaryHttpMessageHandler(services => new Fake(delay, services.GetRequiredService<TimeProvider>()));

    private static void AssertNote(ServiceCluster test, string text, double seconds)
    {
        Assert.Equal([text], test.Texts);
        Assert.Equal(seconds, test.Notes[0].At.TotalSeconds, precision: 4);
    }

    private sealed class Payments(HttpClient http)
    {
        public async Task<string> PayAsync(CancellationToken cancellationToken)
        {
            try
            {
                return await http.GetStringAsync(new Uri("http://payments.invalid/"), cancellationToken);
            }
            catch (TaskCanceledException failure) when (failure.InnerException is TimeoutException)
            {
                return "timeout";
            }
        }
    }

    private sealed class Fake(TimeSpan delay, TimeProvider time) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await Task.Delay(delay, time, cancellationToken);
            return new() { Content = new StringContent("paid") };
        }
    }
}
