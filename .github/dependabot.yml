version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    ignore:
      # See docs/decisions/036-yaml-library.md.
      - dependency-name: js-yaml
        update-types: ["version-update:semver-major"]
    groups:
      development:
        dependency-type: development
      libp2p:
        patterns: ["libp2p", "@libp2p/*", "@multiformats/*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
