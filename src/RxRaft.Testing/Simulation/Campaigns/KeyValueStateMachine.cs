using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;

namespace RxRaft.Testing;

/// <summary>A replicated key-value store of strings: <see cref="KeyValueModel"/> with serialization.</summary>
internal sealed class KeyValueStateMachine : RaftStateMachine<StringMap>
{
    /// <summary>The only instance.</summary>
    public static readonly KeyValueStateMachine Instance = new();

    /// <summary>The empty store.</summary>
    public override StringMap InitialState => KeyValueModel.Instance.InitialState;

    /// <summary>Writes the number of keys, then each key with its value.</summary>
    private static readonly BinarySerializer<StringMap> States = new(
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

    private static readonly object[] Serializers =
    [
        States,
        new BinarySerializer<Option<string>>(WriteOption, ReadOption),
        ForCommand(_ => (None, ""), (key, _, _) => new KeyValueCommand.Get(key)),
        ForCommand(put => (None, put.Value), (key, _, value) => new KeyValueCommand.Put(key, value)),
        ForCommand(append => (None, append.Value), (key, _, value) => new KeyValueCommand.Append(key, value)),
        ForCommand(cas => (cas.Expected, cas.Value), (key, expected, value) => new KeyValueCommand.CompareAndSet(key, expected, value)),
        ForCommand(_ => (None, ""), (key, _, _) => new KeyValueCommand.Delete(key)),
    ];

    /// <remarks>Not JSON, because swarms spend much of their time here.</remarks>
    protected override ISerializer<T>? CreateSerializer<T>() => Serializers.OfType<ISerializer<T>>().FirstOrDefault();

    /// <remarks>This store has only one release. Without a contract, its log begins with a no-op, as in the figures of the paper.</remarks>
    internal override IEnumerable<RecordedContract> GetContracts() => [];

    private static BinarySerializer<T> ForCommand<T>(Func<T, (Option<string>, string)> split, Func<string, Option<string>, string, T> join)
        where T : KeyValueCommand => new(
        (writer, command) =>
        {
            var (expected, value) = split(command);
            writer.Write(command.Key);
            WriteOption(writer, expected);
            writer.Write(value);
        },
        reader => join(reader.ReadString(), ReadOption(reader), reader.ReadString()));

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
