# Labels as the usual storage exporters and their rules give them.
policy: storage-controller
members: [pve1, pve2, pve3]
tests:
  - name: a degraded controller is confirmed after two minutes
    alerts:
      - labels: {alarm_class: storage-controller, alertname: MegaraidDegraded, controller: "0", instance: "pve2:9100", job: node, node: pve2, severity: critical}
        fires: [{from: 0s}]
    at: 2m
    expect: {node: pve2, class: storage-controller, component: "0", action: drain, confirmed: true}

  - name: information is nobody's fault
    alerts:
      - labels: {alarm_class: storage-controller, alertname: MegaraidPatrolRead, controller: "0", node: pve2, severity: info}
        fires: [{from: 0s}]
    at: 1h
    expect: {unplaced: true, why: no policy matches it}
