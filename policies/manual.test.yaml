# No alert ever matches this policy: only a person opens its cases.
policy: manual
members: [pve1, pve2, pve3]
tests:
  - name: an alert that no other policy wants does not come here
    alerts:
      - labels: {alertname: DiskAlmostFull, node: pve1, severity: critical}
        fires: [{from: 0s}]
    at: 1h
    expect: {unplaced: true, why: no policy matches it}
