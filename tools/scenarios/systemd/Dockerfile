# The machine of tools/scenarios/systemd/check.sh.
ARG BASE_IMAGE
FROM ${BASE_IMAGE}
RUN apt-get update && apt-get install -y --no-install-recommends systemd iproute2 && rm -rf /var/lib/apt/lists/*
# The journal is all that boots.
RUN rm -rf /lib/systemd/system/*.wants /etc/systemd/system/*.wants /lib/systemd/system-generators && \
    mkdir /etc/systemd/system/sysinit.target.wants && \
    ln -s /lib/systemd/system/systemd-journald.service /etc/systemd/system/sysinit.target.wants/ && \
    ln -s /dev/null /etc/systemd/system/systemd-journald-audit.socket && \
    ln -s /dev/null /etc/systemd/system/systemd-remount-fs.service && \
    printf '[Journal]\nReadKMsg=no\nAudit=\n' >/etc/systemd/journald.conf
COPY boot.sh /
ENV container=docker
CMD ["bash", "/boot.sh"]
