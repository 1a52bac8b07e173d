# Publishes the packages of a version tag, such as v0.2.0. CONTRIBUTING.md describes how to make one.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      CHROMIUM: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
      - uses: actions/setup-python@v7
        with:
          # The last one is the default. test/pypi/environments.ts says which packages need the other.
          python-version: |
            3.14
            3.15
      - uses: actions/setup-go@v7
        with:
          go-version-file: docs/examples/go/go.mod
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - run: npm ci
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p "require('./package.json').version")"
      - run: .ci/run --all
      - run: .ci/run --faults
      - run: npm run pack
      # PyPI does not resolve relative links.
      - name: Build the Python package
        run: |
          sed -i "s|](../../|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/|g" packages/python/README.md
          cp LICENSE packages/python/
          pipx run build --outdir dist/python packages/python
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist
          if-no-files-found: error

  # The jobs that may publish run no code of dependencies.
  npm:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      # Lets npm prove from which commit and workflow a package was built.
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      # Without `./`, npm takes the path for a repository on GitHub.
      - run: for package in ./dist/*.tgz; do npm publish "$package" --access public --provenance; done
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  pypi:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: dist/python

  github:
    needs: [npm, pypi]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" dist/*.tgz dist/python/* --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
