//! How sessions with PostgreSQL begin: the server must be able to drop the session of a dead client from its first moment,
//! and a connection pooler must still let pitlane in.

use std::time::Duration;

use pitlane::adapters::store::{PostgresFleet, PostgresOptions};
use pitlane::ports::LeasePort as _;
use tokio::io::AsyncReadExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;
use tokio_postgres::config::Host;

use crate::end_to_end::site::free_port;
use pitlane_stories::postgres::{LONG_LEASE, shared_database, unique_cluster_name};

fn settings_with_url(url: String) -> PostgresOptions {
    PostgresOptions {
        url,
        password: None,
        trust: None,
        certificate: None,
        holder: "test".to_owned(),
        lease: LONG_LEASE,
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_first_message_asks_for_keepalives_and_keeps_the_options_of_the_url() {
    let server = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let address = server.local_addr().expect("it is bound");
    let settings = settings_with_url(format!(
        "postgres://pitlane@{address}/pitlane?sslmode=disable&options=-c%20search_path%3Dops"
    ));
    let read_startup_message = async {
        let (mut client, _) = server.accept().await.expect("pitlane connects");
        let length = client.read_u32().await.expect("the message's length");
        let mut message = vec![0; length as usize - size_of::<u32>()];
        client.read_exact(&mut message).await.expect("the message");
        String::from_utf8_lossy(&message).into_owned()
    };
    let (message, _) = tokio::join!(read_startup_message, PostgresFleet::connect(&settings));
    for option in ["-c tcp_keepalives_idle=10", "-c tcp_user_timeout=25000", "-c search_path=ops"] {
        assert!(message.contains(option), "{option} is not in {message:?}");
    }
}

/// PgBouncer refuses startup options that it does not know.
#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_lease_is_taken_through_pgbouncer() {
    let database = shared_database();
    let server: tokio_postgres::Config = database.url().parse().expect("the lab's URL");
    let [Host::Tcp(host)] = server.get_hosts() else { panic!("the lab listens on one address") };
    let port = server.get_ports()[0];
    let user = server.get_user().expect("a user");
    let name = server.get_dbname().expect("a name");
    let dir = tempfile::tempdir().expect("a directory");
    let pooler_port = free_port();
    let config = dir.path().join("pgbouncer.ini");
    let text = format!(
        "[databases]\npooled = host={host} port={port} user={user} dbname={name}\n\
         [pgbouncer]\nuser = nobody\nauth_type = any\nunix_socket_dir =\nlisten_addr = 127.0.0.1\nlisten_port = {pooler_port}\n"
    );
    std::fs::write(&config, text).expect("our own directory");
    let _pooler =
        Command::new("/usr/sbin/pgbouncer").arg("--quiet").arg(&config).kill_on_drop(true).spawn().expect("pgbouncer");
    let listening = async {
        while TcpStream::connect(("127.0.0.1", pooler_port)).await.is_err() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), listening).await.expect("pgbouncer listens");

    let settings = settings_with_url(format!("postgres://{user}@127.0.0.1:{pooler_port}/pooled"));
    let fleet = PostgresFleet::connect(&settings).await.expect("pgbouncer lets pitlane in");
    assert!(fleet.leases().try_acquire_lease(&unique_cluster_name()).await.expect("it answers").is_some());
}
