using System.Buffers;
using System.IO;
using System.Linq;
using System.Text;

namespace RxRaft.Testing;

/// <summary>A replicated key-value store of strings: <see cref="KeyValueModel"/> with serialization.</summary>
internal sealed class KeyValueStateMachine : IStateMachine<StringMap, KeyValueCommand, Option<string>>
{
    /// <summary>The only instance.</summary>
    public static readonly KeyValueStateMachine Instance = new();

    /// <summary>The empty store.</summary>
    public StringMap InitialState => KeyValueModel.Instance.InitialState;

    /// <summary>Writes the number of keys, then each key with its value.</summary>
    public ISerializer<StringMap> StateSerializer { get; } = new BinarySerializer<StringMap>(
        (writer, store) =>
        {
            writer.Write(store.Count);
            foreach (var (key, value) in store)
            {
                writer.Write(key);
                writer.Write(value);
            }
        },
        reader => new(Enumerable.Range(0, reader.ReadInt32())
            .Select(_ => (reader.ReadString(), reader.ReadString())).ToArray()));

    /// <summary>Writes the kind of the command, then the same fields for every kind.</summary>
    public ISerializer<KeyValueCommand> CommandSerializer { get; } = new BinarySerializer<KeyValueCommand>(
        (writer, command) =>
        {
            var (kind, expected, value) = command switch
            {
                KeyValueCommand.Get => (0, None, ""),
                KeyValueCommand.Put put => (1, None, put.Value),
                KeyValueCommand.Append append => (2, None, append.Value),
                KeyValueCommand.CompareAndSet cas => (3, cas.Expected, cas.Value),
                KeyValueCommand.Delete => (4, Option<string>.None, ""),
                _ => throw Unreachable.Case(command),
            };
            writer.Write(kind);
            writer.Write(command.Key);
            WriteOption(writer, expected);
            writer.Write(value);
        },
        reader => (reader.ReadInt32(), reader.ReadString(), ReadOption(reader), reader.ReadString()) switch
        {
            (0, var key, _, _) => new KeyValueCommand.Get(key),
            (1, var key, _, var value) => new KeyValueCommand.Put(key, value),
            (2, var key, _, var value) => new KeyValueCommand.Append(key, value),
            (3, var key, var expected, var value) => new KeyValueCommand.CompareAndSet(key, expected, value),
            var (kind, key, _, _) =>
                kind == 4 ? new KeyValueCommand.Delete(key) : throw new InvalidDataException($"unknown command kind {kind}"),
        });

    /// <summary>Writes whether there is a value, then the value.</summary>
    public ISerializer<Option<string>> ResultSerializer { get; } = new BinarySerializer<Option<string>>(WriteOption, ReadOption);

    /// <summary>Applies a command as <see cref="KeyValueModel"/> does.</summary>
    public (StringMap State, Option<string> Result) Apply(
        StringMap state, KeyValueCommand command, ApplyContext context) =>
            KeyValueModel.Instance.Apply(state, command);

    private static void WriteOption(BinaryWriter writer, Option<string> value)
    {
        writer.Write(value.IsSome);
        writer.Write(value.IfNone(""));
    }

    private static Option<string> ReadOption(BinaryReader reader) =>
        (reader.ReadBoolean(), reader.ReadString()) is (true, var value) ? value : None;

    private sealed class BinarySerializer<T>(Action<BinaryWriter, T> write, Func<BinaryReader, T> read) : ISerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> writer)
        {
            using var stream = new MemoryStream();
            using var binary = new BinaryWriter(stream, Encoding.UTF8);
            write(binary, value);
            binary.Flush();
            writer.Write(stream.ToArray());
        }

        public T Deserialize(ReadOnlyMemory<byte> bytes) =>
            read(new BinaryReader(new MemoryStream(bytes.ToArray()), Encoding.UTF8));
    }
}
