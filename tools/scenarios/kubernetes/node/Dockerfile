# The node of `tools:kubernetes`. Kubernetes, CoreDNS and Helm come from conda-forge, and are mounted into it.
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${BASE_IMAGE} AS node
RUN apt-get update && \
    apt-get install -y --no-install-recommends \
      catatonit containerd containernetworking-plugins etcd-client etcd-server iproute2 iptables runc && \
    rm -rf /var/lib/apt/lists/*
ENV PATH=/opt/programs/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    KUBECONFIG=/etc/kubernetes/kubeconfig.yaml \
    CONTAINERD_NAMESPACE=k8s.io
COPY etc/ /etc/
COPY confine.sh start.sh /
ENTRYPOINT ["nice", "bash", "/start.sh"]
CMD []

# What holds the namespaces of a pod. Kubernetes' own image for that would need a registry.
FROM scratch AS pause
COPY --from=node /usr/bin/catatonit /pause
ENTRYPOINT ["/pause", "-P"]
