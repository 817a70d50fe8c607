# The context is the root of the repository. The image also contains rxraft, for work on the directory of a stopped replica.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish samples/RxRaft.Samples.FeatureFlags -o /app && dotnet publish src/RxRaft.Tool -o /tool

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /app /app
COPY --from=build /tool /tool
RUN ln -s /tool/RxRaft.Tool /usr/local/bin/rxraft && install -d -o $APP_UID /data
USER $APP_UID
CMD ["dotnet", "/app/RxRaft.Samples.FeatureFlags.dll"]
