apiVersion: v2
name: zab
description: A ZooKeeper-compatible ensemble
type: application
version: 0.3.0
appVersion: 0.3.0
