policy: psu
members: [pve1, pve2, pve3]
tests:
  - name: a supply that the BMC calls failed is confirmed after five minutes
    alerts:
      - labels: {alarm_class: ipmi_sensor, alertname: IpmiSensorBad, cluster: lab, id: "11", instance: "127.0.10.11:19113", job: ipmi, name: PS2 Status, node: pve1, severity: critical, type: Power Supply}
        fires: [{from: 0s}]
    at: 5m
    expect: {node: pve1, class: psu, component: PS2 Status, action: in_place, confirmed: true}

  - name: Redfish names it by its number
    alerts:
      - labels: {alarm_class: psu, alertname: RedfishPsuBad, cluster: lab, id: "1", instance: "127.0.0.1:19140", job: node, node: pve1, severity: critical, status: Critical}
        fires: [{from: 0s}]
    at: 5m
    expect: {node: pve1, class: psu, component: "1", confirmed: true}

  - name: one short drop is not confirmed
    alerts:
      - labels: {alarm_class: ipmi_sensor, alertname: IpmiSensorBad, id: "10", instance: "127.0.10.12:19113", job: ipmi, name: PS1 Status, node: pve2, severity: critical, type: Power Supply}
        fires: [{from: 0s, to: 20s}]
    at: 10m
    expect: {node: pve2, confirmed: false}

  - name: another kind of sensor is no power supply
    alerts:
      - labels: {alarm_class: ipmi_sensor, alertname: IpmiSensorBad, name: Riser 1, node: pve2, severity: critical, type: Add-in Card}
        fires: [{from: 0s}]
    at: 1h
    expect: {unplaced: true, why: no policy matches it}

  - name: a supply by the name that a Redfish exporter gives it
    alerts:
      - labels: {alarm_class: psu, alertname: PowerSupply, chassis_id: "1", job: redfish-exporter, node: pve1, power_supply: PS2 Status, power_supply_id: "1", severity: warning}
        fires: [{from: 0s}]
    at: 5m
    expect: {node: pve1, class: psu, component: PS2 Status, action: in_place, confirmed: true}
