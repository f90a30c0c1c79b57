# A tag builds and tests everything, and drafts a release on GitHub. The jobs after `draft` publish.
# Each is off until its variable is `true`: see "Set up publishing" in CONTRIBUTING.md.
# PyPI and npm trust this file by its name, so do not rename it.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - name: Compare the tag with the version
        run: |
          version=$(python3 -c 'import zmqim; print(zmqim.__version__)')
          if [ "v$version" != "$GITHUB_REF_NAME" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but the source has version $version."
            exit 1
          fi
      # PyPI and npm never accept a version twice, so wrong links would stay.
      - name: Compare the address in the source with this repository
        if: vars.PUBLISH_PYPI == 'true' || vars.PUBLISH_NPM == 'true' || vars.PUBLISH_PAGES == 'true'
        run: |
          address=$(python3 -c 'from tools.address import address; print(address())')
          here=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          if [ "$address" != "$here" ]; then
            echo "::error::The source has the address $address. Run: python3 tools/address.py $here"
            exit 1
          fi

  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  wheels:
    needs: version
    strategy:
      matrix:
        python: [cp311, cp312, cp313, cp314, cp315] # Other Pythons install the plain wheel.
        processor: [x86_64, aarch64]
    runs-on: ${{ matrix.processor == 'aarch64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Build and try a compiled wheel, as pyproject.toml says
        run: |
          pip install 'cibuildwheel~=4.4'
          cibuildwheel --only ${{ matrix.python }}-manylinux_${{ matrix.processor }} --output-dir dist
      - uses: actions/upload-artifact@v6
        with:
          name: release-python-${{ matrix.python }}-${{ matrix.processor }}
          path: dist/*.whl
          if-no-files-found: error

  packages:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Build the sdist, and from it the plain wheel
        run: |
          pip install build twine
          ZMQIM_COMPILE=0 python -m build
          twine check --strict dist/*
      - uses: actions/upload-artifact@v6
        with:
          name: release-python-plain
          path: dist/*
          if-no-files-found: error
      - name: Pack the JavaScript client
        working-directory: javascript
        run: |
          npm ci
          npm pack
      - uses: actions/upload-artifact@v6
        with:
          name: release-npm
          path: javascript/*.tgz
          if-no-files-found: error

  images:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - name: Build both images
        run: |
          version=${GITHUB_REF_NAME#v}
          label=org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          docker build --label "$label" --tag "zmqim:$version" .
          docker build --label "$label" --tag "zmqim-wukongim:$version" --target wukongim .
          mkdir dist
          for image in zmqim zmqim-wukongim; do
            docker run --rm --entrypoint zmqim "$image:$version" --version | grep compiled
            docker save --output "dist/$image-$version-image.tar" "$image:$version"
          done
          gzip dist/*.tar
      - uses: actions/upload-artifact@v6
        with:
          name: release-images
          path: dist/*.tar.gz
          if-no-files-found: error

  draft:
    needs: [test, wheels, packages, images]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: release-*
          merge-multiple: true
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum ./*.whl ./*.tgz ./*.tar.gz >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --notes "CHANGELOG.md says what is new. Load an image with docker load." ./*

  pypi:
    if: vars.PUBLISH_PYPI == 'true'
    needs: draft
    runs-on: ubuntu-24.04
    environment:
      name: pypi
      url: https://pypi.org/p/zmqim
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: release-python-*
          merge-multiple: true
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true # A second run completes an upload that broke off.

  npm:
    if: vars.PUBLISH_NPM == 'true'
    needs: draft
    runs-on: ubuntu-24.04
    environment:
      name: npm
      url: https://www.npmjs.com/package/zmqim
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release-npm
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - run: npm publish ./*.tgz

  ghcr:
    if: vars.PUBLISH_GHCR == 'true'
    needs: draft
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release-images
      - name: Push both images
        env:
          TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          account=${GITHUB_REPOSITORY_OWNER,,} # The name of an image must be in lower case.
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          for image in zmqim zmqim-wukongim; do
            docker load --input "$image-$version-image.tar.gz"
            for tag in "$version" latest; do
              docker tag "$image:$version" "ghcr.io/$account/$image:$tag"
              docker push "ghcr.io/$account/$image:$tag"
            done
          done

  # The build has its own job, so the libraries that it installs cannot publish.
  site:
    if: vars.PUBLISH_PAGES == 'true'
    needs: draft
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq libleveldb-dev # for plyvel
      - run: make docs PYTHON=python
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  pages:
    if: vars.PUBLISH_PAGES == 'true'
    needs: site
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    permissions:
      pages: write
      id-token: write
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
