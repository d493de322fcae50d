apiVersion: v2
name: pitlane
description: Node maintenance controller for Proxmox VE and Ceph clusters
type: application
version: 0.2.0
appVersion: "0.2.0"
keywords: [proxmox, ceph, maintenance]
