<!-- Generates the client for /me/, and compiles it with the example. README.md has the commands. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>chat</artifactId>
  <version>0</version>

  <properties>
    <openapi>http://127.0.0.1:5001/me/docs/openapi.json</openapi>
    <kotlin.version>2.5.0</kotlin.version>
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <!-- For the terminal program. An Android app compiles these sources with its own target. -->
    <kotlin.compiler.jvmTarget>25</kotlin.compiler.jvmTarget>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.squareup.okhttp3</groupId>
      <artifactId>okhttp-jvm</artifactId>
      <version>5.5.1</version>
    </dependency>
    <dependency>
      <groupId>com.squareup.moshi</groupId>
      <artifactId>moshi-kotlin</artifactId>
      <version>1.15.2</version>
    </dependency>
    <dependency>
      <groupId>com.squareup.moshi</groupId>
      <artifactId>moshi-adapters</artifactId>
      <version>1.15.2</version>
    </dependency>
    <!-- Otherwise Maven takes the older version that OkHttp names. -->
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-stdlib</artifactId>
      <version>${kotlin.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-reflect</artifactId>
      <version>${kotlin.version}</version>
    </dependency>
    <!-- Android has this library built in. -->
    <dependency>
      <groupId>org.json</groupId>
      <artifactId>json</artifactId>
      <version>20261213</version>
    </dependency>
  </dependencies>

  <build>
    <defaultGoal>openapi-generator:generate kotlin:compile dependency:copy-dependencies</defaultGoal>
    <plugins>
      <plugin>
        <groupId>org.openapitools</groupId>
        <artifactId>openapi-generator-maven-plugin</artifactId>
        <version>7.27.0</version>
        <configuration>
          <inputSpec>${openapi}</inputSpec>
          <generatorName>kotlin</generatorName>
          <packageName>zmqim.me</packageName>
          <generateApiTests>false</generateApiTests>
          <generateModelTests>false</generateModelTests>
          <cleanupOutput>true</cleanupOutput>
          <configOptions>
            <!-- A later server can add values. -->
            <enumUnknownDefaultCase>true</enumUnknownDefaultCase>
          </configOptions>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>${kotlin.version}</version>
        <configuration>
          <sourceDirs>
            <sourceDir>src</sourceDir>
            <sourceDir>target/generated-sources/openapi/src/main/kotlin</sourceDir>
          </sourceDirs>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
      </plugin>
    </plugins>
  </build>
</project>
