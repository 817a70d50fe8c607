FROM mcr.microsoft.com/dotnet/sdk:11.0-aot AS build
WORKDIR /source
COPY . .
# Put packages of RxRaft that you have built yourself into the folder packages.
RUN mkdir -p packages /data && dotnet publish -o /app -p:RestoreAdditionalProjectSources=/source/packages && rm /app/*.dbg

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0-resolute-chiseled
COPY --from=build /app /app
COPY --from=build --chown=1654 /data /data
WORKDIR /app
USER 1654
ENTRYPOINT ["/app/rxraft-server"]
