using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.Common;

namespace RxRaft;

/// <summary>Converts <c>Either</c>, <c>Fin</c> and <c>Validation</c> of LanguageExt.</summary>
/// <remarks>System.Text.Json takes them for collections. It cannot read them, and writes a failed <c>Fin</c> as an empty array.</remarks>
internal sealed class ResultConverters : JsonConverterFactory
{
    private interface IResultConverter
    {
        ValueMember[] Sides { get; }
    }

    /// <summary>Returns the two sides of such a type, of which the unused one reads as null. Null for any other type.</summary>
    public static ValueMember[]? FindSides(Type type) => FindConverter(type) is null ? null : ((IResultConverter)Create(type)).Sides;

    /// <summary>Returns whether a converter is one of these.</summary>
    public static bool Contains(ICaseConverter converter) => converter is IResultConverter;

    public override bool CanConvert(Type typeToConvert) => FindConverter(typeToConvert) is not null;

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => Create(typeToConvert);

    private static JsonConverter Create(Type type) =>
        (JsonConverter)KeptTypes.CreateHelper(FindConverter(type)!, type, type.GenericTypeArguments);

    private static Type? FindConverter(Type type) => (type.Namespace, type.Name) switch
    {
        (nameof(LanguageExt), "Either`2") => typeof(EitherConverter<,>),
        (nameof(LanguageExt), "Fin`1") => typeof(FinConverter<>),
        (nameof(LanguageExt), "Validation`2") => typeof(ValidationConverter<,>),
        _ => null,
    };

    private abstract class ResultConverter<T, TFailure, TSuccess>(string failure, string success) : CaseConverter<T>, IResultConverter
    {
        public override UnionCase[] Cases => [new(failure, typeof(TFailure)), new(success, typeof(TSuccess))];

        public ValueMember[] Sides =>
        [
            new(failure, typeof(TFailure), value => Split((T)value) is (false, var content) ? content : null),
            new(success, typeof(TSuccess), value => Split((T)value) is (true, var content) ? content : null),
        ];

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (Split(value) is not (var isSuccess, { } content))
            {
                writer.WriteNullValue();
                return;
            }

            writer.WriteStartObject();
            writer.WritePropertyName(options.ConvertName(isSuccess ? success : failure));
            if (isSuccess) JsonSerializer.Serialize(writer, (TSuccess)content, options.GetContract<TSuccess>());
            else WriteFailure(writer, content, options);
            writer.WriteEndObject();
        }

        protected override T ReadCase(ref Utf8JsonReader reader, JsonSerializerOptions options)
        {
            var isSuccess = reader.ValueTextEquals(options.ConvertName(success));
            if (!isSuccess && !reader.ValueTextEquals(options.ConvertName(failure))) throw CreateMalformed();

            reader.Read();
            return isSuccess ? Succeed(ReadContent<TSuccess>(ref reader, options)) : ReadFailure(ref reader, options);
        }

        protected static TContent ReadContent<TContent>(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize(ref reader, options.GetContract<TContent>())
            ?? throw new JsonException("The results of LanguageExt cannot contain null");

        /// <returns>The content is null for an uninitialized value, which LanguageExt calls bottom.</returns>
        protected abstract (bool IsSuccess, object? Content) Split(T value);

        protected abstract T Succeed(TSuccess content);

        protected abstract T ReadFailure(ref Utf8JsonReader reader, JsonSerializerOptions options);

        protected virtual void WriteFailure(Utf8JsonWriter writer, object content, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, (TFailure)content, options.GetContract<TFailure>());
    }

    private sealed class EitherConverter<TLeft, TRight>() : ResultConverter<Either<TLeft, TRight>, TLeft, TRight>("Left", "Right")
    {
        protected override (bool, object?) Split(Either<TLeft, TRight> value) => (value.IsRight, value.Case);

        protected override Either<TLeft, TRight> Succeed(TRight content) => Either<TLeft, TRight>.Right(content);

        protected override Either<TLeft, TRight> ReadFailure(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
            Either<TLeft, TRight>.Left(ReadContent<TLeft>(ref reader, options));
    }

    private sealed class FinConverter<T>() : ResultConverter<Fin<T>, Error, T>("Fail", "Succ")
    {
        protected override (bool, object?) Split(Fin<T> value) => (value.IsSucc, value.Case);

        protected override Fin<T> Succeed(T content) => Fin<T>.Succ(content);

        protected override Fin<T> ReadFailure(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
            Fin<T>.Fail(ReadContent<Error>(ref reader, options));
    }

    private sealed class ValidationConverter<TFailure, T>() : ResultConverter<Validation<TFailure, T>, TFailure, T>("Fail", "Success")
    {
        private readonly LanguageExtConverters.SeqConverter<TFailure> failures = new();

        /// <remarks>A failure without items is the default of this type.</remarks>
        protected override (bool, object?) Split(Validation<TFailure, T> value) =>
            (value.IsSuccess, value is { IsSuccess: false, Case: Seq<TFailure> { IsEmpty: true } } ? null : value.Case);

        protected override Validation<TFailure, T> Succeed(T content) => Validation<TFailure, T>.Success(content);

        protected override Validation<TFailure, T> ReadFailure(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
            Validation<TFailure, T>.Fail(failures.Read(ref reader, typeof(Seq<TFailure>), options));

        protected override void WriteFailure(Utf8JsonWriter writer, object content, JsonSerializerOptions options) =>
            failures.Write(writer, (Seq<TFailure>)content, options);
    }
}
