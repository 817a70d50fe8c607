using System.Text.Json;
using RxRaft;
using RxRaft.Hosting;

namespace Orders;

/// <summary>Stands for the mail servers: each mail becomes a file. Its name is the key, so a repeated mail replaces itself.</summary>
/// <remarks>The server of a domain does not answer while the directory of the mails has a file <c>DOMAIN.down</c>.</remarks>
internal sealed partial class MailSender(IConfiguration settings, ILogger<MailSender> logger) : IOutboxHandler<Mail>
{
    private static readonly TimeSpan ResponseTime = TimeSpan.FromSeconds(0.4);

    public async Task HandleAsync(OutboxItem<Mail> item, WorkContext context, CancellationToken cancellationToken)
    {
        LogCall(logger, item.Key, item.Receiver);
        var directory = Directory.CreateDirectory(settings["MailDirectory"] ?? "mails").FullName;
        do await Task.Delay(ResponseTime, cancellationToken);
        while (File.Exists(Path.Combine(directory, $"{item.Receiver}.down")));

        await File.WriteAllTextAsync(Path.Combine(directory, $"{item.Key}.json"), JsonSerializer.Serialize(item.Value), cancellationToken);
    }

    [LoggerMessage(LogLevel.Information, "Sending {Key} to {Domain}")]
    private static partial void LogCall(ILogger logger, string key, string? domain);
}
