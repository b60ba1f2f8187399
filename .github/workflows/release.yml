# Publishes what `npx nx run tools:release` has tagged: the image, the chart, and each package with a proof of where it was built.
name: release
on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  nightly:
    uses: ./.github/workflows/stage.yml
    with:
      stage: nightly

  image:
    needs: [test, nightly]
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    permissions:
      contents: read
      packages: write
    env:
      REGISTRY: ghcr.io
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          # A job that publishes must not trust a cache that other jobs wrote.
          package-manager-cache: false
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: azure/setup-helm@v5
      - name: Name the image, and check that the tag is the version of the packages
        run: |
          version=$(node -p "require('./package.json').version")
          test "v$version" = "$GITHUB_REF_NAME"
          {
            echo "VERSION=$version"
            echo "IMAGE=$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}/seaworthy-server"
            echo "CHARTS=oci://$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}/charts"
          } >> "$GITHUB_ENV"
      - run: npm ci
      - run: npx nx run tools:write-address
      - run: npx nx run kv-server:bundle
      - name: Package the chart, which refers to the published image
        run: |
          sed -i "s|^  repository: seaworthy-server$|  repository: $IMAGE|" docker/chart/values.yaml
          helm package docker/chart
          helm template seaworthy "seaworthy-$VERSION.tgz" | grep -F "$IMAGE:$VERSION"
      - name: Log in
        run: |
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - name: Push the image, and as latest unless it is a prerelease
        run: |
          tags=(--tag "$IMAGE:$VERSION")
          [[ $VERSION == *-* ]] || tags+=(--tag "$IMAGE:latest")
          docker buildx build --push "${tags[@]}" --platform linux/amd64,linux/arm64 --target server \
            --build-arg "REVISION=$GITHUB_SHA" packages/kv-server/bundle
      - run: helm push "seaworthy-$VERSION.tgz" "$CHARTS"

  # Last, because a version on npm cannot be published again.
  publish:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          # A job that publishes must not trust a cache that other jobs wrote.
          package-manager-cache: false
          registry-url: https://registry.npmjs.org
      - run: npm ci
      - run: npx nx run tools:write-address
      - run: npm run build
      # Trusted publishing needs no token, only `id-token: write`.
      - name: Publish the packages, and a prerelease as next
        run: |
          tag=latest
          [[ $GITHUB_REF_NAME != *-* ]] || tag=next
          npx nx release publish --tag "$tag"
        env:
          NPM_CONFIG_PROVENANCE: true
      - run: |
          awk -v title="## ${GITHUB_REF_NAME#v}" '/^## / { inside = ($0 == title); next } inside' CHANGELOG.md > notes.md
          flags=(--verify-tag)
          [[ $GITHUB_REF_NAME != *-* ]] || flags+=(--prerelease)
          gh release create "$GITHUB_REF_NAME" "${flags[@]}" --title "$GITHUB_REF_NAME" --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
