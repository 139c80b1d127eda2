# `make check` on each change, and the gate and all areas each night.
name: check

on:
  push:
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    container: debian:13
    timeout-minutes: 15
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v5
      - run: make check

  areas:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(python3 scripts/test list)" >>"$GITHUB_OUTPUT"

  lab:
    needs: areas
    strategy:
      fail-fast: false
      matrix:
        area: ${{ fromJSON(needs.areas.outputs.names) }}
        include:
          - area: gate
    runs-on: ubuntu-latest
    container:
      image: debian:13
      # The lab starts machines, mounts their disks and creates a network.
      options: --privileged
      # The disks of the machines cannot be on the container's own overlay.
      volumes: ["/mnt/colonnade:/var/lib/colonnade"]
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v5
        with:
          # The area `upgrade` needs the commits that .last-release names.
          fetch-depth: 0
      - if: matrix.area == 'gate'
        run: make test
      - if: matrix.area != 'gate'
        run: make test-area AREA=${{ matrix.area }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: test-times-${{ matrix.area }}
          path: build/test-times
