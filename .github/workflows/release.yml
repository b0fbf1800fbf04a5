# For a tag vX.Y.Z: runs every test, builds, and then publishes the package, the image and the executables.
# npm must trust this file by its name: see "Releasing" in CONTRIBUTING.md.
name: Release
on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  package:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Compare the tag with the version
        run: |
          version=$(node -p 'require("./package.json").version')
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "package.json has $version, so the tag must be v$version." >&2; exit 1; }
      - run: npm ci
      # npm accepts provenance only from the repository that the package names.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: trib-*.tgz
          if-no-files-found: error

  executables:
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, platform: linux-x64 }
          - { os: ubuntu-24.04-arm, platform: linux-arm64 }
          - { os: macos-latest, platform: darwin-arm64 }
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm run package
      # Adding trib to Node.js invalidates its signature, and macOS kills such a program.
      - if: runner.os == 'macOS'
        run: codesign --force --sign - dist/trib
      - name: Try the executable
        run: |
          dist/trib up --detach --port 17000 --dir "$RUNNER_TEMP/cluster"
          dist/trib check 127.0.0.1:17000
          dist/trib down --dir "$RUNNER_TEMP/cluster"
      - run: tar -czf trib-${{ matrix.platform }}.tar.gz LICENSE -C dist trib
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.platform }}
          path: trib-*.tar.gz
          if-no-files-found: error

  # One job for each destination, so that a failed one can run again alone.
  npm:
    needs: [tests, package, executables]
    runs-on: ubuntu-latest
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: package
      # Trusted publishing needs id-token and npm 11.5.1, which Node.js 26 includes.
      - run: npm publish ./trib-*.tgz --provenance --access public

  image:
    needs: [tests, package, executables]
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: package
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Build and push
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          docker buildx build --push --platform linux/amd64,linux/arm64 --tag "$image:${GITHUB_REF_NAME#v}" --tag "$image:latest" .

  github:
    needs: [tests, package, executables]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Create the release
        run: |
          sha256sum trib-* > SHA256SUMS
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { inside = $2 == version; next } inside' CHANGELOG.md > notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md trib-* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
