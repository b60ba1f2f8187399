#!/usr/bin/env bash
# The program of the node's container: a whole Kubernetes, with etcd as its store. /run/ready appears once it is up.
set -euo pipefail
bash /confine.sh

state=/var/lib/kubernetes
logs=/var/log/kubernetes
address=10.244.0.1
mkdir -p $state $logs

start() {
  local name=$1
  shift
  "$@" >"$logs/$name.log" 2>&1 &
  echo $! >"/run/$name.pid"
}

await() {
  local deadline=$((SECONDS + 500))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { echo "timed out waiting for: $*" >&2; exit 1; }
    sleep 2
  done
}

# The bridge of the pods has the node's address and the default route.
ip link add cni0 address 02:00:00:00:00:01 type bridge
ip addr add $address/24 dev cni0
ip link set cni0 up
ip route add default dev cni0
echo 1 >/proc/sys/net/ipv4/ip_forward
printf 'nameserver %s\nsearch cluster.local\noptions ndots:5\n' $address >/etc/resolv.conf
echo 0123456789abcdef0123456789abcdef >/etc/machine-id
node -p "crypto.generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' })" \
  >$state/accounts.key

start containerd containerd
start etcd etcd --data-dir $state/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
start apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$address --cert-dir=$state/certs \
  --service-cluster-ip-range=10.96.0.0/16 --service-account-issuer=https://kubernetes.local \
  --service-account-key-file=$state/accounts.key --service-account-signing-key-file=$state/accounts.key \
  --token-auth-file=/etc/kubernetes/tokens.csv --authorization-mode=RBAC --kubelet-preferred-address-types=InternalIP
await kubectl get --raw /readyz

start controllers kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
  --service-account-private-key-file=$state/accounts.key --root-ca-file=$state/certs/apiserver.crt --pvclaimbinder-sync-period=3s
start scheduler kube-scheduler --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
start kubelet kubelet --config=/etc/kubernetes/kubelet.yaml --kubeconfig="$KUBECONFIG" --node-ip=$address
start dns coredns -conf /etc/kubernetes/Corefile
await kubectl wait node/node --for=condition=Ready --timeout=10s

# The defaults for conntrack would change its limits for the whole machine. Masquerading lets a pod reach a Service
# also where the kernel lacks br_netfilter.
start proxy kube-proxy --kubeconfig="$KUBECONFIG" --proxy-mode=iptables --cluster-cidr=10.244.0.0/24 --masquerade-all \
  --oom-score-adj=0 --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
await kubectl get serviceaccount default
touch /run/ready
wait
