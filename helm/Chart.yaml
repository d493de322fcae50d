apiVersion: v2
name: pitlane
description: Node maintenance controller for Proxmox VE and Ceph clusters
type: application
version: 1.3.0
appVersion: "1.3.0"
keywords: [proxmox, ceph, maintenance]
