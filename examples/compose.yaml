# Six servers, and a job that makes them a cluster; see docs/automation.md. Replace REGISTRY/trib with your image of trib.
# Let applications depend on "cluster" with "condition: service_completed_successfully".
# Do not publish port 16379: the cluster bus has no TLS.
# Redis 8.12, which was not tested, also needs --cluster-bus-port-protected-mode no.
x-redis: &redis
  image: redis:8.8
  command: redis-server --cluster-enabled yes --appendonly yes
  volumes: [/data]
services:
  redis-0: *redis
  redis-1: *redis
  redis-2: *redis
  redis-3: *redis
  redis-4: *redis
  redis-5: *redis
  cluster:
    image: REGISTRY/trib
    depends_on: [redis-0, redis-1, redis-2, redis-3, redis-4, redis-5]
    healthcheck: { disable: true }
    entrypoint: [trib]
    command: >-
      create redis-0:6379 redis-1:6379 redis-2:6379 redis-3:6379 redis-4:6379 redis-5:6379
      --replicas 1 --yes --wait-for-nodes 60s --if-not-exists --quiet
