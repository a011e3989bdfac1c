# Stands in for the images `postgres` and `haproxy` where they are not at hand, with Debian's programs.
FROM python:3.14-slim
RUN apt-get update -qq && mkdir -p /etc/postgresql-common \
 && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends -o Dpkg::Options::=--force-confold \
      -o Dpkg::Options::=--force-unsafe-io haproxy postgresql \
 && ln -s /usr/lib/postgresql/*/bin/initdb /usr/lib/postgresql/*/bin/postgres /usr/local/bin/ \
 && install -d -o postgres -g postgres -m 3777 /var/run/postgresql
# As postgres:18, it has no folder /var/lib/postgresql/data, and its default is elsewhere.
ENV PGDATA=/var/lib/postgresql/18/docker
COPY entrypoint /usr/local/bin/
STOPSIGNAL SIGINT
ENTRYPOINT ["sh", "/usr/local/bin/entrypoint"]
