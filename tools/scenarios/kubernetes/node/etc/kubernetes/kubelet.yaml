apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
# A lower score would need CAP_SYS_RESOURCE.
oomScoreAdj: 0
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local
resolvConf: ''
# The disk is the machine's, and an image that was collected could not be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: { nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0% }
