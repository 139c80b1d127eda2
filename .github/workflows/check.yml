# A push: `make check`, and the areas that need no site. A pull request: the gate and the areas that it touches, side by
# side. Each night, and by hand: the gate and all areas.
name: check

on:
  push:
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    container: debian:13
    timeout-minutes: 20
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git make openssh-client
      - uses: actions/checkout@v5
      - run: make check

  areas:
    # A night takes more than 13 hours of runners, for which a private repository pays. Set its variable NIGHTLY to true.
    if: github.event_name != 'schedule' || github.event.repository.visibility == 'public' || vars.NIGHTLY == 'true'
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - id: list
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: |
          names='["generated", "rules", "lua", "leases"]'
          if [ "$GITHUB_EVENT_NAME" != push ]; then
            make setup
            names=$(scripts/test list ${BASE:+"$BASE"})
          fi
          echo "names=$names" >>"$GITHUB_OUTPUT"

  lab:
    needs: areas
    strategy:
      fail-fast: false
      matrix:
        area: ${{ fromJSON(needs.areas.outputs.names) }}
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
          # The areas `upgrade-…` need the commits that .last-release names.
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
