name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

defaults:
  run:
    shell: bash

jobs:
  build:
    strategy:
      matrix:
        include:
          - {processor: x86_64, runner: ubuntu-24.04}
          - {processor: aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 150
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - name: Check that the tag is the version
        run: |
          version=$(.ci/build/version)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but Cargo.toml has the version $version"
            exit 1
          fi
          .ci/release/version

      # The programs need a C library at least as new as the one they were built with, and must run on Debian 12.
      # The clone belongs to another user than the container's. Unless git trusts it, the programs do not name their commit.
      - name: Build the packages
        run: |
          docker run --rm --volume "$PWD:/src" --workdir /src --env GITHUB_SERVER_URL --env GITHUB_REPOSITORY rust:1.95.0-bookworm \
            sh -ec 'git config --global --add safe.directory /src; make dist'
          sudo chown -R "$(id -u):$(id -g)" run

      # The container has no Docker Engine.
      - name: Build the image
        run: |
          tar -xzf "run/dist/catalog-store-${GITHUB_REF_NAME#v}-$(uname -m).tar.gz" -C "$RUNNER_TEMP"
          .ci/build/image-file "$RUNNER_TEMP/catalog-store-${GITHUB_REF_NAME#v}-$(uname -m)/bin" run/dist

      # On arm64, this is the first time that the programs run on a real processor.
      - name: Sell from the wheels and from the image
        run: |
          sudo .ci/release/wheels run/dist
          .ci/release/image run/dist

      # Both jobs write the libraries' packages, and one copy is enough.
      - name: Keep only this processor's files
        if: matrix.processor == 'aarch64'
        run: find run/dist -type f ! -name '*aarch64*' ! -name '*arm64*' -delete

      - uses: actions/upload-artifact@v6
        with:
          name: packages-${{ matrix.processor }}
          path: run/dist/
          if-no-files-found: error

  # A job of its own, so that no build script of a dependency runs beside a token that may write.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: packages-*
          merge-multiple: true
          path: packages

      - name: Attach the packages to a draft release
        working-directory: packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          # A tag can have several drafts, and the wrong one could be published.
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            echo "::error::$GITHUB_REF_NAME already has a release: if that is an earlier draft, delete it, and run this job again"
            exit 1
          fi
          cat ./*.sha256 >SHA256SUMS
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./* --draft --verify-tag --title "${GITHUB_REF_NAME#v}" \
            --notes "CHANGELOG.md has the changes and the upgrade steps."

  # The environment makes this job wait for a reviewer. docs/contributor/releasing.md says how to set it up.
  publish:
    needs: draft
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      actions: read
      contents: write
      id-token: write
    env:
      GH_REPO: ${{ github.repository }}
      IMAGE: ${{ vars.IMAGE }}
    steps:
      # GitHub creates a missing environment without any protection, and the job would then run at once.
      - name: Check that a person has approved
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          approvals=$(gh api "repos/$GH_REPO/actions/runs/$GITHUB_RUN_ID/approvals" \
            --jq 'map(select(.state == "approved" and any(.environments[]; .name == "release"))) | length')
          if [ "$approvals" -eq 0 ]; then
            echo "::error::nobody has approved this release: give the environment 'release' required reviewers, and run this job again." \
              "GitHub offers them only in a public repository, or with GitHub Enterprise"
            exit 1
          fi

      - uses: actions/download-artifact@v7
        with:
          pattern: packages-*
          merge-multiple: true
          path: packages

      # An upload cannot be undone, so an expired password must show before the first one.
      - name: Check the files, and log in
        env:
          IMAGE_USER: ${{ secrets.IMAGE_USER }}
          IMAGE_PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
        run: |
          : "${IMAGE:?set this variable}" "${IMAGE_USER:?set this secret}" "${IMAGE_PASSWORD:?set this secret}"
          (cd packages && sha256sum --check ./*.sha256)
          mkdir python
          cp packages/catalog_store*.{whl,tar.gz} python/
          docker login --username "$IMAGE_USER" --password-stdin "${IMAGE%%/*}" <<<"$IMAGE_PASSWORD"

      # Trusted publishing needs npm 11.5.1 or later, which this Node.js brings.
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          package-manager-cache: false

      # Each of the remaining steps can be repeated, so that a failed job can be run again.
      # This upload is the first, because npm has no way to try a trusted publisher without publishing.
      - name: Publish the JavaScript package
        run: |
          version=${GITHUB_REF_NAME#v}
          file=./packages/catalog-store-$version.tgz
          if ! npm view catalog-store name >/dev/null; then
            echo "::error::npm has no package catalog-store, and a workflow cannot create one. Nothing was published." \
              "Upload the draft's file by hand, as docs/contributor/releasing.md says, and run this job again"
            exit 1
          fi
          published=$(npm view "catalog-store@$version" dist.integrity 2>/dev/null || true)
          if [ -z "$published" ]; then
            npm publish "$file"
          elif [ "$published" != "sha512-$(openssl dgst -sha512 -binary "$file" | base64 -w0)" ]; then
            echo "::error::npm has another file as catalog-store $version, and never replaces one: release a new version"
            exit 1
          fi

      - name: Publish the Python packages
        uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python
          skip-existing: true
          # Without this secret, the action uses trusted publishing.
          password: ${{ secrets.PYPI_TOKEN }}

      - name: Publish the image for both processors
        run: |
          version=${GITHUB_REF_NAME#v}
          for processor in x86_64 aarch64; do
            docker load --input "packages/catalog-store-image-$version-$processor.tar.gz"
            docker tag "catalog-store/server:$version" "$IMAGE:$version-$processor"
            docker push "$IMAGE:$version-$processor"
          done
          docker buildx imagetools create --tag "$IMAGE:$version" "$IMAGE:$version"-{x86_64,aarch64}

      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release edit "$GITHUB_REF_NAME" --draft=false
