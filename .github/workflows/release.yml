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

  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  wheels:
    needs: version
    strategy:
      matrix:
        python: [cp311, cp312, cp313] # Other Pythons install the plain wheel.
        processor: [x86_64, aarch64]
    runs-on: ${{ matrix.processor == 'aarch64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - name: Build and try a compiled wheel, as pyproject.toml says
        run: |
          pip install 'cibuildwheel~=4.4'
          cibuildwheel --only ${{ matrix.python }}-manylinux_${{ matrix.processor }} --output-dir dist
      - uses: actions/upload-artifact@v6
        with:
          name: release-wheel-${{ matrix.python }}-${{ matrix.processor }}
          path: dist/*.whl
          if-no-files-found: error

  packages:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - name: Build the plain wheel
        run: ZMQIM_COMPILE=0 pip wheel --no-deps --wheel-dir dist .
      - name: Pack the JavaScript client
        working-directory: javascript
        run: |
          npm ci
          npm pack --pack-destination ../dist
      - uses: actions/upload-artifact@v6
        with:
          name: release-packages
          path: dist/*
          if-no-files-found: error

  images:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - name: Build both images
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "zmqim:$version" .
          docker build --tag "zmqim-wukongim:$version" --target wukongim .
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
