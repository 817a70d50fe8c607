using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>The two receivers of the outbox, as in guides/outbox.md. One of them can fail, which must not delay the other.</summary>
internal sealed class MailServers(Shop shop)
{
    private const string Reliable = "mail-a", Unreliable = "mail-b";

    /// <summary>A call is cancelled after a minute, and the backoff before the next one grows to a minute.</summary>
    private static readonly TimeSpan RetryLimit = TimeSpan.FromSeconds(130);

    private readonly Dictionary<string, long> ordersByKey = [];
    private readonly System.Collections.Generic.HashSet<long> sent = [];
    private readonly List<(long Order, TimeSpan Since)> expected = [];
    private readonly bool isSlow = shop.Random.NextBool(0.6);
    private bool refuses, hangs;

    /// <summary>Whether a mail may be in the outbox because of its server.</summary>
    public bool IsFailing => refuses || hangs;

    private bool HadBurst => shop.Swarm.Incidents.Any(incident => incident.Fault == Faults.Burst);

    public static string GetReceiver(long order) => order % 2 == 0 ? Unreliable : Reliable;

    /// <param name="canBeSent">False while the application itself holds the mails up.</param>
    public void AddRules(Func<bool> canBeSent)
    {
        shop.Swarm.DataLosses.Subscribe(since => expected.RemoveAll(mail => mail.Since >= since));
        shop.Add(Create("mail server is down", isOn => refuses = isOn), Create("mail server hangs", isOn => hangs = isOn));
        shop.Swarm
            .Eventually("mails are sent", () => IsOnTime(Reliable), Shop.RecoveryLimit)
            .Eventually("mails are sent after an outage", () => refuses || hangs || IsOnTime(Unreliable), RetryLimit)
            .HoldsOrIsReported("late mails are reported", () => IsOnTime(Unreliable), "The outbox item mails-")
            .AlwaysInClone("a clone sends no mail", () => sent.Count == 0);
        shop.ExpectPromptly("mails are sent", () => IsOnTime(Reliable) || HadBurst, seconds: 18);

        bool IsOnTime(string receiver) => !canBeSent()
            || !expected.Any(mail => GetReceiver(mail.Order) == receiver && shop.Swarm.Now - mail.Since > TimeSpan.FromSeconds(10));
    }

    /// <summary>Takes an order with a mail that the cluster has acknowledged.</summary>
    public void Expect(long order)
    {
        if (!sent.Contains(order)) expected.Add((order, shop.Swarm.Now));
    }

    private static Fault Create(string name, Action<bool> set) => new(name, incident =>
    {
        set(true);
        incident.OnEnd(() => set(false));
    })
    {
        CanLast = true,
        Weight = 2,
        Alarms = [AlarmKind.OutboxStuck],
    };

    private async Task SendAsync(OutboxItem<long> item, TimeProvider time, CancellationToken cancellationToken)
    {
        var isUnreliable = GetReceiver(item.Value) == Unreliable;
        if (hangs && isUnreliable) await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken);

        // A slow call is often under way when the lease ends, and may outlive it. A backlog must still shrink quickly.
        var duration = TimeSpan.FromSeconds(isSlow && expected.Count < 5 && !HadBurst ? 2 : 0.05);
        await Task.Delay(duration, time, item.Value % 3 == 0 ? CancellationToken.None : cancellationToken);
        if (refuses && isUnreliable) throw item.Value % 4 == 0 ? new TaskCanceledException() : new IOException("Connection refused");

        ordersByKey.TryAdd(item.Key, item.Value);
        shop.Swarm.Assert("a key stands for one mail", ordersByKey[item.Key] == item.Value, item.Key);
        sent.Add(item.Value);
        expected.RemoveAll(mail => mail.Order == item.Value);
    }

    internal sealed class Sender(MailServers servers, TimeProvider time) : IOutboxHandler<long>
    {
        public Task HandleAsync(OutboxItem<long> item, WorkContext context, CancellationToken cancellationToken) =>
            servers.SendAsync(item, time, cancellationToken);
    }
}
