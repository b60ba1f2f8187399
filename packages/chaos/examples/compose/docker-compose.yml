# Three members of etcd. Nothing here is for the sake of the test.
x-etcd: &etcd
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v3.5.21}
  restart: always
  cap_drop: [ALL]

x-cluster: &cluster
  ETCD_DATA_DIR: /data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: db1=http://db1:2380,db2=http://db2:2380,db3=http://db3:2380
  ETCD_HEARTBEAT_INTERVAL: 50
  ETCD_ELECTION_TIMEOUT: 500

services:
  db1:
    <<: *etcd
    container_name: etcd-1
    environment:
      <<: *cluster
      ETCD_NAME: db1
      ETCD_ADVERTISE_CLIENT_URLS: http://db1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://db1:2380
    ports: ['127.0.0.1:12379:2379']
    volumes: ['db1:/data']

  db2:
    <<: *etcd
    container_name: etcd-2
    environment:
      <<: *cluster
      ETCD_NAME: db2
      ETCD_ADVERTISE_CLIENT_URLS: http://db2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://db2:2380
    ports: ['127.0.0.1:22379:2379']
    volumes: ['db2:/data']

  db3:
    <<: *etcd
    container_name: etcd-3
    environment:
      <<: *cluster
      ETCD_NAME: db3
      ETCD_ADVERTISE_CLIENT_URLS: http://db3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://db3:2380
    ports: ['127.0.0.1:32379:2379']
    volumes: ['db3:/data']

volumes:
  db1:
  db2:
  db3:
