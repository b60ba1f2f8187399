# Sets of numbers. Additions go to a log, and a thread publishes them in the file that reads use.
require 'json'
require 'socket'

host, port, staged = ARGV
log = File.open('log', 'a+')
entries = log.readlines.select { |line| line.end_with?("\n") }
log.truncate(entries.sum(&:bytesize))
File.open('.', &:fsync)
File.write('view', entries.join)
lock = Mutex.new
changed = ConditionVariable.new

Thread.new do
  loop do
    text = lock.synchronize do
      changed.wait(lock, 0.1)
      entries.join
    end
    File.write(staged, text)
    File.rename(staged, 'view')
    sleep 0.02
  end
end

server = TCPServer.new(host, port)
loop do
  client = server.accept
  _, f, key, value = client.gets("\r\n\r\n").to_s.split[1].to_s.split('/')
  if f == 'add'
    log.write("#{key} #{value}\n")
    log.fsync
    lock.synchronize do
      entries << "#{key} #{value}\n"
      changed.signal
    end
  end
  elements = File.readlines('view').map(&:split).select { |of, _| of == key }.map { |_, element| element.to_i }
  client.write("HTTP/1.0 200 OK\r\n\r\n#{elements.to_json}")
rescue SystemCallError
  next
ensure
  client&.close
end
