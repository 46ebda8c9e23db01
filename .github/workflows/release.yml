# Publishes the package, the image and a GitHub release when a tag such as v0.3.0 is pushed.
#
# The repository must be public, and needs these settings:
#   IMAGE               a variable with the image's name in lower case, as REGISTRY/OWNER/zab
#   REGISTRY_USER       a variable and
#   REGISTRY_PASSWORD   a secret for that registry. GitHub's own registry needs neither.
#   NPM_TOKEN           a secret, unless npm lists this workflow as the package's trusted publisher
# To approve each release by hand, add a required reviewer to the environment "release".
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/ci.yml

  # This job runs the build's dependencies, so it gets no credentials.
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Check the settings
        env:
          IMAGE: ${{ vars.IMAGE }}
        run: ': "${IMAGE:?is not set. See the top of release.yml}"'
      # npm's provenance requires the package to name the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: .ci/release "$GITHUB_REF_NAME" dist/release
      - run: cp deploy/Dockerfile dist/release
      - name: Try the image
        run: |
          docker build --tag zab dist/release
          test "v$(docker run --rm zab --version)" = "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist/release

  # Each of the remaining jobs publishes one thing, so that a failed one can be repeated alone.
  package:
    needs: [gate, build]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          [ -z "$NPM_TOKEN" ] || npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          npm publish --ignore-scripts --provenance --access public ./zab-*.tgz

  image:
    needs: package
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - env:
          IMAGE: ${{ vars.IMAGE }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          docker buildx build --push --platform linux/amd64,linux/arm64 --tag "$IMAGE:${GITHUB_REF_NAME#v}" .

  notes:
    needs: image
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file notes.md zab-*.tgz
