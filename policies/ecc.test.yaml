policy: ecc
members: [pve1, pve2, pve3]
tests:
  - name: an uncorrectable error is confirmed after a minute
    alerts:
      - labels: {alarm_class: ecc, alertname: HostEdacUncorrectable, cluster: lab, controller: "0", instance: "127.0.0.1:19141", job: node, node: pve2, severity: critical}
        fires: [{from: 0s}]
    at: 1m
    expect: {node: pve2, class: ecc, component: "0", action: drain, confirmed: true}

  - name: the BMC's own memory sensor
    alerts:
      - labels: {alarm_class: ipmi_sensor, alertname: IpmiSensorBad, cluster: lab, id: "14", instance: "127.0.10.12:19113", job: ipmi, name: Mem ECC, node: pve2, severity: critical, type: Memory}
        fires: [{from: 0s}]
    at: 1m
    expect: {node: pve2, class: ecc, component: Mem ECC, action: drain, confirmed: true}

  - name: a module that only an iDRAC names
    alerts:
      - labels: {alarm_class: ecc, alertname: MemoryModule, id: DIMM.Socket.B2, instance: 192.0.2.121, job: idrac, node: pve1, severity: critical, status: Critical}
        fires: [{from: 0s}]
    at: 1m
    expect: {node: pve1, class: ecc, component: DIMM.Socket.B2, action: drain, confirmed: true}
