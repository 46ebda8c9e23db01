# Publishes the package, the image and a GitHub release when a tag such as v0.1.0 is pushed.
#
# The repository needs these settings:
#   NPM_TOKEN           a secret that may publish the package
#   IMAGE               a variable with the image's name, as REGISTRY/OWNER/zab
#   REGISTRY_USER       a variable and
#   REGISTRY_PASSWORD   a secret for that registry. GitHub's own registry needs neither.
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
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - name: Check the settings
        env:
          IMAGE: ${{ vars.IMAGE }}
        run: ': "${IMAGE:?is not set. See the top of release.yml}"'
      # npm's provenance requires the package to name the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: .ci/release "$GITHUB_REF_NAME" dist/release
      - run: cp deploy/Dockerfile dist/release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/release

  publish:
    needs: [gate, build]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
      packages: write
      id-token: write
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - name: Try the image
        run: |
          docker buildx build --load --tag zab .
          test "v$(docker run --rm zab --version)" = "$GITHUB_REF_NAME"
      # The image comes first, because its step can be repeated. npm accepts each version only once.
      - name: Publish the image
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          docker buildx build --push --platform linux/amd64,linux/arm64 --tag "$IMAGE:${GITHUB_REF_NAME#v}" .
      - name: Publish the package
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "${NPM_TOKEN:?is not set. See the top of release.yml}"
          npm publish --ignore-scripts --provenance --access public ./zab-*.tgz
      - name: Publish the release notes
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file notes.md zab-*.tgz
