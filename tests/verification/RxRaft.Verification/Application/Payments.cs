using System.IO;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>Options whose setup and validation depend on the world, so that they can fail although no setting has changed.</summary>
internal sealed class Payments(Swarm swarm)
{
    private const string SetupThrows = "setup of options throws once", OfferExpires = "a stored setting becomes invalid";
    private const string AccountKey = "Payments:Account";

    private bool throwsOnce, isOfferOver;
    private TimeSpan advancedAt;

    public void Add() => swarm
        .WithNodes(Register)
        .WithRequests(ServeAsync)
        .With(CreateFault(SetupThrows, isOn => throwsOnce = isOn), CreateFault(OfferExpires, isOn => isOfferOver = isOn))
        .Eventually("options follow the settings", () => swarm.Now - advancedAt < TimeSpan.FromSeconds(30), Shop.RecoveryLimit);

    private static Fault CreateFault(string name, Action<bool> set) => new(name, incident =>
    {
        set(true);
        incident.OnEnd(() => set(false));
    });

    private void Register(IServiceCollection services) => services.AddSingleton<Seen>().AddRaft(_ => { }).AddSettings().Services
        .AddOptions<PaymentOptions>().BindConfiguration("Payments")
        .PostConfigure(_ => ReadSecret())
        .Validate(options => options.Offer is null || !isOfferOver);

    private void ReadSecret()
    {
        if (!throwsOnce) return;

        throwsOnce = false;
        throw new IOException("The vault does not answer");
    }

    private async Task ServeAsync(IServiceProvider services)
    {
        var seen = services.GetRequiredService<Seen>();
        var account = services.GetRequiredService<IOptionsMonitor<PaymentOptions>>().CurrentValue.Account;
        swarm.Assert("options never go back", account >= seen.Account, $"a process sees the account {account} after {seen.Account}");
        if (account > seen.Account) advancedAt = swarm.Now;
        seen.Account = account;
        if (swarm.Random.NextBool(0.8)) return;

        var settings = services.GetRequiredService<RaftSettings>();
        await settings.TryChangeAsync(swarm.Random.NextInt(4) switch
        {
            0 => new SettingsChange().If(AccountKey, account == 0 ? null : $"{account}").Set(AccountKey, $"{account + 1}"),
            1 => new SettingsChange().Set("Payments:Offer", "sale"),
            _ => new SettingsChange().Set("Banner:Number", $"{swarm.Random.NextInt(1_000)}"),
        });
    }

    internal sealed class PaymentOptions
    {
        public int Account { get; set; }

        public string? Offer { get; set; }
    }

    /// <summary>What one start of a process has seen last.</summary>
    private sealed class Seen
    {
        public int Account { get; set; }
    }
}
