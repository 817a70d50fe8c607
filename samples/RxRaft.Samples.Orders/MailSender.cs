using System.Text.Json;
using RxRaft;
using RxRaft.Hosting;

namespace Orders;

/// <summary>Stands for a mail server: each mail becomes a file. Its name is the key, so a repeated mail replaces itself.</summary>
internal sealed class MailSender(IConfiguration settings) : IOutboxHandler<Mail>
{
    public Task HandleAsync(OutboxItem<Mail> item, Term term, CancellationToken cancellationToken)
    {
        var directory = Directory.CreateDirectory(settings["MailDirectory"] ?? "mails");
        var path = Path.Combine(directory.FullName, $"{item.Key}.json");
        return File.WriteAllTextAsync(path, JsonSerializer.Serialize(item.Value), cancellationToken);
    }
}
