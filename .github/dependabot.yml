# global.json is left out: it names the oldest SDK that builds RxRaft, and accepts newer ones.
version: 2
updates:
  # Directory.Packages.props and .config/dotnet-tools.json. Only the pinned SDK updates the lock files, see CONTRIBUTING.md.
  # If the restore fails with NU1004, run `dotnet restore --force-evaluate` on the branch of Dependabot.
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      packages:
        update-types: [minor, patch]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /samples/RxRaft.Samples.FeatureFlags
    schedule:
      interval: monthly
    ignore:
      # The major version of the images must be that of the target framework.
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
