# Configuration of this master. Every setting, with its default, is in
# /usr/share/doc/quidditch-master/config/master.yml, and `quidditch-master config check` shows what
# is wrong with this file.

# Raft addresses of all initial masters, including this one. Use the same list on each master. The
# service does not start until this is set. `peers: []` forms a cluster of one.
#peers: [master-1:9300, master-2:9300, master-3:9300]

# Address to listen on. Other machines cannot reach 127.0.0.1, the default.
#bind_addr: 0.0.0.0
