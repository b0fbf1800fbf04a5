name: Redis Cluster
description: Starts a cluster on the runner for the steps after it.
inputs:
  masters:
    description: Number of masters.
    default: '3'
  replicas:
    description: Number of replicas for each master.
    default: '1'
  port:
    description: 'Port of the first node; the others follow. 0: use free ports.'
    default: '7000'
  engine:
    description: bundled, or redis-server, valkey-server or the path of one, which must be installed.
    default: bundled
outputs:
  addresses:
    description: 'The nodes, masters first: 127.0.0.1:7000,127.0.0.1:7001'
    value: ${{ steps.start.outputs.addresses }}
runs:
  using: composite
  steps:
    - name: Install trib
      shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH"
        [ -d dist ] || npm ci --no-audit --no-fund
    - name: Start the cluster
      id: start
      shell: bash
      env:
        MASTERS: ${{ inputs.masters }}
        REPLICAS: ${{ inputs.replicas }}
        PORT: ${{ inputs.port }}
        ENGINE: ${{ inputs.engine }}
      run: |
        node "$GITHUB_ACTION_PATH/bin/run.js" up --detach --json --dir "$RUNNER_TEMP/trib-$PORT" \
          --masters "$MASTERS" --replicas "$REPLICAS" --port "$PORT" --engine "$ENGINE" |
          tee "$RUNNER_TEMP/trib.json"
        node -p '"addresses=" + JSON.parse(fs.readFileSync(0)).addresses' < "$RUNNER_TEMP/trib.json" >> "$GITHUB_OUTPUT"
