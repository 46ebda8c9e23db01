# A typical file for ZooKeeper's official image, in which only `image:` and the decision about plaintext have changed.
# Only these services are on their network. Each server has another usual check.
services:
  zoo1:
    image: localhost/zab-checked
    hostname: zoo1
    environment:
      ZOO_MY_ID: 1
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
      ZOO_PLAINTEXT_BEYOND_LOOPBACK: 'yes'
      ZOO_4LW_COMMANDS_WHITELIST: ruok, mntr
      JVMFLAGS: -Xmx512m -Dzookeeper.extendedTypesEnabled=true
    volumes:
      - ./zoo1/data:/data
      - ./zoo1/datalog:/datalog
    healthcheck:
      test: zkServer.sh status
  zoo2:
    image: localhost/zab-checked
    hostname: zoo2
    environment:
      ZOO_MY_ID: 2
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
      ZOO_PLAINTEXT_BEYOND_LOOPBACK: 'yes'
      ZOO_4LW_COMMANDS_WHITELIST: ruok, mntr
      JVMFLAGS: -Xmx512m -Dzookeeper.extendedTypesEnabled=true
    volumes:
      - ./zoo2/data:/data
      - ./zoo2/datalog:/datalog
    healthcheck:
      test: echo ruok | nc -w 2 localhost 2181 | grep imok
  zoo3:
    image: localhost/zab-checked
    hostname: zoo3
    environment:
      ZOO_MY_ID: 3
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
      ZOO_PLAINTEXT_BEYOND_LOOPBACK: 'yes'
      ZOO_4LW_COMMANDS_WHITELIST: ruok, mntr
      JVMFLAGS: -Xmx512m -Dzookeeper.extendedTypesEnabled=true
    volumes:
      - ./zoo3/data:/data
      - ./zoo3/datalog:/datalog
    healthcheck:
      test: nc -zv localhost 2181
