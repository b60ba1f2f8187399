//! Sets of numbers, with one file for each. The settings say how long an addition waits, in milliseconds.
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Result, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Condvar, Mutex};
use std::time::Duration;

fn serve(mut client: TcpStream, delay: Duration) -> Result<()> {
    let head: Vec<String> = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { return Ok(()) };
    let parts: Vec<&str> = path.split('/').collect();
    let file = format!("set-{}", parts[2]);
    let mut elements = fs::read_to_string(&file).unwrap_or_default();
    if parts[1] == "add" {
        let lock = Mutex::new(());
        drop(Condvar::new().wait_timeout(lock.lock().unwrap(), delay / 2));
        std::thread::sleep(delay / 2);
        elements = format!("{elements},{}", parts[3]);
        fs::write("next", &elements)?;
        File::open("next")?.sync_all()?;
        fs::rename("next", &file)?;
        File::open(".")?.sync_all()?;
    }
    write!(client, "HTTP/1.0 200 OK\r\n\r\n[{}]", elements.trim_start_matches(','))
}

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().collect();
    if !Path::new("settings").exists() {
        fs::hard_link(&args[3], "settings")?;
    }
    let delay = Duration::from_millis(fs::read_to_string("settings")?.parse().unwrap());
    for client in TcpListener::bind(format!("{}:{}", args[1], args[2]))?.incoming() {
        if let Err(error) = serve(client?, delay) {
            eprintln!("{error}");
        }
    }
    Ok(())
}
