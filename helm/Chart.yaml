apiVersion: v2
name: pitlane
description: Node maintenance controller for Proxmox VE and Ceph clusters
type: application
version: 1.2.0
appVersion: "1.2.0"
keywords: [proxmox, ceph, maintenance]
